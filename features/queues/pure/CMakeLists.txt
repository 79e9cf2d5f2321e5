# The decisions of queues. Pure.
chronik_library(chronik_queues_pure
  SOURCES backlogs.cc delay_gate.cc delivery.cc key_gate.cc progress_writer.cc share_assignor.cc share_config.cc
          share_load.cc share_orders.cc share_protocol.cc share_runtime.cc
  PUBLIC chronik_entries chronik_groups chronik_model)
chronik_test(share_test SOURCES delay_gate_test.cc delivery_test.cc key_gate_test.cc share_test.cc LIBS chronik_queues_pure)
