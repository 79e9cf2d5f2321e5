# Posts the metrics of clients to an OpenTelemetry collector; see docs/telemetry.md. features/telemetry/tests tests it.
find_package(CURL REQUIRED)
find_package(OpenSSL REQUIRED)
chronik_plugin(telemetry_otlp SOURCES collector.cc export_request.cc export_response.cc plugin.cc protobuf_fields.cc
  LIBS CURL::libcurl OpenSSL::Crypto unistring)
chronik_fuzzer(export_request_fuzz SOURCES export_request_fuzz.cc export_request.cc export_response.cc protobuf_fields.cc
  LIBS chronik_sdk unistring CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
chronik_test(protobuf_fields_test SOURCES protobuf_fields_test.cc protobuf_fields.cc LIBS chronik_sdk)
