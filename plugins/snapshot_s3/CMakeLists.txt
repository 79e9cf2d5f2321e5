# The snapshot sink that keeps objects in a bucket of S3 or a server that speaks it, by libcurl. See README.md.
chronik_library(snapshot_s3_core
  SOURCES aws_provider.cc bucket_location.cc credential_options.cc credentials.cc google_identity_provider.cc
    redirect_policy.cc s3_client.cc s3_store.cc s3_upload.cc signature.cc
  PUBLIC sink_common)
set_target_properties(snapshot_s3_core PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_plugin(snapshot_s3 SOURCES plugin.cc LIBS snapshot_s3_core)

chronik_test(snapshot_s3_test
  SOURCES answers_test.cc checksum_test.cc credential_cache_test.cc credential_services_test.cc expired_token_test.cc
    incomplete_response_test.cc mock_bucket.cc mock_server.cc multipart_test.cc parsing_test.cc ranged_read_test.cc
    redirect_policy_test.cc redirect_test.cc refusal_test.cc removal_test.cc secrets_test.cc store_fixture.cc
  LIBS snapshot_s3_core)
if(CHRONIK_TESTS)
  add_test(NAME snapshot_s3_exports COMMAND ${CMAKE_COMMAND} -DPLUGIN=$<TARGET_FILE:snapshot_s3>
    -P ${PROJECT_SOURCE_DIR}/sdk/cmake/check_exports.cmake)
endif()
