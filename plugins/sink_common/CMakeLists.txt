# The library of the sinks that reach an object store over HTTP. See README.md.
find_package(CURL REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(pugixml REQUIRED)
chronik_library(sink_common
  SOURCES access_token.cc checksum.cc connection_pool.cc credential_cache.cc credential_inputs.cc credential_request.cc
    http_client.cc listing.cc options.cc part_senders.cc part_writer.cc range_reader.cc ranged_get.cc redaction.cc
    response_body.cc retrier.cc service_response.cc signing.cc xml.cc
  PUBLIC chronik_sdk CURL::libcurl isal jsoncpp_lib OpenSSL::Crypto pugixml::pugixml Threads::Threads)
set_target_properties(sink_common PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
chronik_fuzzer(service_response_fuzz SOURCES service_response_fuzz.cc LIBS sink_common
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
