# chronik_add_kafka_client(name): a static library of the SDK's Kafka client, for a plugin to link. It is compiled from the
# sources in share/chronik-sdk/kafka, whose README.md describes it.

function(_chronik_link_kafka_client name)
  set(CMAKE_POLICY_VERSION_MINIMUM 3.10)  # Debian 12's jsoncpp asks for the policies of CMake 3.0, which CMake 4 lacks
  find_package(CURL REQUIRED)
  find_package(jsoncpp REQUIRED)
  find_package(OpenSSL 3 REQUIRED)
  target_link_libraries(${name} PUBLIC chronik::sdk CURL::libcurl PRIVATE OpenSSL::SSL jsoncpp_lib unistring)
endfunction()

function(chronik_add_kafka_client name)
  get_filename_component(root ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../../share/chronik-sdk/kafka ABSOLUTE)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${root}/*.cc)
  add_library(${name} STATIC ${sources})
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_features(${name} PUBLIC cxx_std_23)
  target_include_directories(${name} PUBLIC ${root})
  target_compile_options(${name} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
  _chronik_link_kafka_client(${name})
endfunction()
