# The C++20 SDK for plugin authors: header-only wrappers over the C ABI, a fake host for their tests, the package that
# find_package(chronik-sdk) finds, and a template to begin with. Depends on interfaces only. The conformance kit and the
# examples are folders of their own; template/ is built by the test of the package (tests/sdk), out of this tree.
add_library(chronik_sdk INTERFACE)
add_library(chronik::sdk ALIAS chronik_sdk)
set_target_properties(chronik_sdk PROPERTIES EXPORT_NAME sdk)
target_include_directories(chronik_sdk INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:include>)
target_link_libraries(chronik_sdk INTERFACE chronik_interfaces)
target_compile_features(chronik_sdk INTERFACE cxx_std_20)
# The SDK's types are hidden, so classes that hold them must be too - in a plugin's tests as in the plugin.
target_compile_options(chronik_sdk INTERFACE -fvisibility=hidden)

chronik_test(sdk_test
  SOURCES test/address_test.cc test/buffer_test.cc test/discovery_test.cc test/exposition_test.cc test/fake_host_test.cc test/guard_test.cc
          test/log_outline_test.cc test/reloadable_test.cc test/snapshot_sink_test.cc test/transport_test.cc test/wrapper_test.cc
  LIBS chronik_sdk isal)

chronik_alone(test/snapshot_sink_test.cc test/transport_test.cc test/wrapper_test.cc)

chronik_test(sdk_log_ends_test SOURCES test/log_ends_test.cc LIBS chronik_sdk)
chronik_test(sdk_helpers_test SOURCES test/system_authorities_test.cc test/text_test.cc test/varint_test.cc LIBS chronik_sdk)
chronik_test(sdk_auth_test SOURCES test/auth_test.cc LIBS chronik_sdk)

# The package. Its version is that of the interfaces, CHRONIK_SDK_VERSION in version.h.
include(CMakePackageConfigHelpers)
file(STRINGS include/chronik/sdk/version.h sdk_version REGEX "define CHRONIK_SDK_VERSION")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" sdk_version "${sdk_version}")
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/chronik-sdk-config-version.cmake
  VERSION ${sdk_version} COMPATIBILITY SameMajorVersion ARCH_INDEPENDENT)
set(package_dir lib/cmake/chronik-sdk)
install(TARGETS chronik_sdk EXPORT chronik-sdk)
install(EXPORT chronik-sdk NAMESPACE chronik:: DESTINATION ${package_dir} FILE chronik-sdk-targets.cmake COMPONENT sdk)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/chronik-sdk-config-version.cmake cmake/chronik-sdk-config.cmake
  cmake/ChronikPlugin.cmake cmake/plugin.map cmake/check_exports.cmake DESTINATION ${package_dir} COMPONENT sdk)
install(DIRECTORY include/chronik/sdk DESTINATION include/chronik COMPONENT sdk)
install(DIRECTORY template DESTINATION share/chronik-sdk COMPONENT sdk)
