# The transport over Apache Thrift RPC, plain or TLS. chronik_transport.thrift has the calls.
find_package(OpenSSL 3 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(thrift REQUIRED IMPORTED_TARGET thrift>=0.17)
find_program(CHRONIK_THRIFT thrift REQUIRED)

set(_generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(_sources ${_generated}/Node.cpp ${_generated}/chronik_transport_types.cpp)
file(MAKE_DIRECTORY ${_generated})
add_custom_command(
  OUTPUT ${_sources} ${_generated}/Node.h ${_generated}/chronik_transport_types.h
  COMMAND ${CHRONIK_THRIFT} --gen cpp:no_skeleton -out ${_generated} ${CMAKE_CURRENT_SOURCE_DIR}/chronik_transport.thrift
  DEPENDS chronik_transport.thrift VERBATIM)
add_library(transport_thrift_rpc STATIC ${_sources})
target_compile_options(transport_thrift_rpc PRIVATE -w)  # not our code
target_include_directories(transport_thrift_rpc SYSTEM PUBLIC ${_generated})
target_link_libraries(transport_thrift_rpc PUBLIC PkgConfig::thrift Boost::boost)

# Everything but the C face, so that other programs link what the plugin links.
chronik_library(transport_thrift_core
  SOURCES acceptor.cc call_pipeline.cc dialer.cc frame_queue.cc inbound.cc link.cc loop.cc outbound.cc peer.cc resolve.cc
    stream.cc tls.cc transport.cc
  PUBLIC chronik_sdk transport_thrift_rpc OpenSSL::SSL OpenSSL::Crypto isal Threads::Threads)
set_target_properties(transport_thrift_rpc transport_thrift_core
  PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(transport_thrift SOURCES plugin.cc LIBS transport_thrift_core)
