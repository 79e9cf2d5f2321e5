# validator_schema is a project of its own. This copy is not installed: tests/rules and the fuzzer use it.
if(NOT CHRONIK_TESTS)
  return()
endif()
include(../libraries.cmake)
file(GLOB schema_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/plugins/validator_schema/*.cc)
chronik_library(validator_schema_core SOURCES ${schema_sources} PUBLIC chronik_sdk ${schema_libraries})
chronik_plugin(validator_schema SOURCES $<TARGET_OBJECTS:validator_schema_core> LIBS ${schema_libraries}
  DIR ${CMAKE_BINARY_DIR}/lib/chronik/optional)
set_target_properties(validator_schema_core PROPERTIES CXX_VISIBILITY_PRESET hidden)
chronik_plugin_exports_test(validator_schema)
chronik_fuzzer(schema_fuzz SOURCES schema_fuzz.cc LIBS validator_schema_core CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
