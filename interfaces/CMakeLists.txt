# The C11 headers of the plugin ABI. Depends on nothing.
add_library(chronik_interfaces INTERFACE)
add_library(chronik::interfaces ALIAS chronik_interfaces)
set_target_properties(chronik_interfaces PROPERTIES EXPORT_NAME interfaces)
target_include_directories(chronik_interfaces INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}> $<INSTALL_INTERFACE:include>)
install(TARGETS chronik_interfaces EXPORT chronik-sdk)
install(DIRECTORY chronik DESTINATION include COMPONENT sdk PATTERN README.md EXCLUDE)
install(FILES ABI.md CHANGES.md DESTINATION share/chronik-sdk COMPONENT sdk)

# What each released minor version promised: compiled, so that a header that breaks a promise breaks the build.
add_library(chronik_frozen OBJECT frozen/1_0.c frozen/1_1.c frozen/1_2.c frozen/1_3.c frozen/1_4.c)
target_link_libraries(chronik_frozen PRIVATE chronik_interfaces)
