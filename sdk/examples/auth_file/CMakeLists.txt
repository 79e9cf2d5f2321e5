# An authenticator and an authorizer in one plugin, on the SDK's C++ wrappers (README.md).
find_package(OpenSSL 3 REQUIRED)
chronik_plugin(auth_file SOURCES passwords.cc plugin.cc rules.cc LIBS OpenSSL::Crypto Threads::Threads DIR ${CHRONIK_EXAMPLE_DIR})
install(DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} DESTINATION share/chronik-sdk/examples COMPONENT sdk
  PATTERN test EXCLUDE PATTERN CMakeLists.txt EXCLUDE)

if(CHRONIK_TESTS)
  chronik_plugin_exports_test(auth_file)
  chronik_test(auth_file_test SOURCES passwords.cc plugin.cc rules.cc test/auth_file_test.cc LIBS chronik_sdk OpenSSL::Crypto)
  chronik_auth_conformance(authenticator auth_file --option password_file=${CMAKE_CURRENT_SOURCE_DIR}/test/passwords.txt
    --user alice --password not-a-real-password)
  chronik_auth_conformance(authorizer auth_file --option rules_file=${CMAKE_CURRENT_SOURCE_DIR}/test/rules.txt
    --option reload_interval=10ms --principal User:alice --readable-topic orders)
endif()
