# The discovery that asks the DNS for SRV records, by c-ares. See README.md.
find_package(PkgConfig REQUIRED)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
chronik_library(discovery_dns_core
  SOURCES dns_discovery.cc srv_answer.cc srv_query.cc
  PUBLIC chronik_sdk PkgConfig::CARES Threads::Threads
  PRIVATE Boost::boost)
chronik_alone(srv_query.cc)  # names of srv_answer.cc
set_target_properties(discovery_dns_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(discovery_dns SOURCES plugin.cc LIBS discovery_dns_core)

chronik_test(discovery_dns_test
  SOURCES dns_discovery_test.cc fake_server_test.cc srv_answer_test.cc test_rig.cc
  LIBS discovery_dns_core)
chronik_alone(fake_server_test.cc)
if(CHRONIK_TESTS)
  add_test(NAME discovery_dns_exports COMMAND ${CMAKE_COMMAND} -DPLUGIN=$<TARGET_FILE:discovery_dns>
    -P ${PROJECT_SOURCE_DIR}/sdk/cmake/check_exports.cmake)
endif()
