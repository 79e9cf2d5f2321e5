# The decisions of streams groups. Pure.
chronik_library(chronik_streams_pure
  SOURCES admission.cc assignor.cc describe.cc endpoints.cc group_config.cc group_writer.cc heartbeat_step.cc layout.cc
          reconcile.cc records.cc request_check.cc streams_group.cc streams_protocol.cc topology.cc
  PUBLIC chronik_groups chronik_metadata chronik_protocol)
chronik_test(streams_test
  SOURCES assignor_test.cc layout_test.cc property_test.cc records_test.cc streams_protocol_test.cc
  LIBS chronik_streams_pure)
chronik_fuzzer(streams_fuzz SOURCES streams_fuzz.cc LIBS chronik_streams_pure CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
