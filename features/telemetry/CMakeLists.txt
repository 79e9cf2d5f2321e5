# Client telemetry: clients push their metrics, and a plugin passes them on; see docs/telemetry.md.
add_subdirectory(pure)
chronik_library(chronik_telemetry SOURCES forwarder.cc PUBLIC chronik_host chronik_telemetry_pure)
add_subdirectory(node)
chronik_test(telemetry_parts_test SOURCES forwarder_test.cc pure/instances_test.cc LIBS chronik_telemetry)
