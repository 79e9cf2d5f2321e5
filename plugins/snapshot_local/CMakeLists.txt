# The snapshot sink that keeps objects as files of a directory. FORMAT.md has the bytes.
chronik_library(snapshot_local_core
  SOURCES local_store.cc tree.cc
  PUBLIC chronik_sdk isal Threads::Threads)
set_target_properties(snapshot_local_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(snapshot_local SOURCES plugin.cc LIBS snapshot_local_core)

chronik_test(snapshot_local_test SOURCES local_store_test.cc LIBS snapshot_local_core)
if(CHRONIK_TESTS)
  add_test(NAME snapshot_local_exports COMMAND ${CMAKE_COMMAND} -DPLUGIN=$<TARGET_FILE:snapshot_local>
    -P ${PROJECT_SOURCE_DIR}/sdk/cmake/check_exports.cmake)
endif()
