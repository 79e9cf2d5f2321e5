# The delivery of a partition's records to share groups, and its stored form. Pure.
chronik_library(chronik_share SOURCES delay_gate.cc delivery.cc progress.cc progress_table.cc PUBLIC chronik_base)
chronik_test(share_test SOURCES delay_gate_test.cc delivery_test.cc progress_table_test.cc LIBS chronik_share)
