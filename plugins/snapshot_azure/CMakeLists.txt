# The snapshot sink that keeps objects in Azure Blob Storage. See README.md; its tests are in tests/sinks.
chronik_plugin(snapshot_azure
  SOURCES authorizer.cc azure_store.cc blob_client.cc blob_error.cc block_upload.cc identity_provider.cc options.cc
    plugin.cc sas.cc shared_key.cc
  LIBS sink_common)
if(CHRONIK_TESTS)
  add_test(NAME snapshot_azure_exports COMMAND ${CMAKE_COMMAND} -DPLUGIN=$<TARGET_FILE:snapshot_azure>
    -P ${PROJECT_SOURCE_DIR}/sdk/cmake/check_exports.cmake)
endif()
