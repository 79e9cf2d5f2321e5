# The delivery of a partition's records to share groups, and its stored form. Pure.
chronik_library(chronik_share SOURCES ../../features/queues/pure/delay_gate.cc ../../features/queues/pure/delivery.cc ../../kernel/partition/entries/progress.cc ../../kernel/partition/entries/progress_table.cc PUBLIC chronik_base)
chronik_test(share_test SOURCES ../../features/queues/pure/delay_gate_test.cc ../../features/queues/pure/delivery_test.cc ../../kernel/partition/entries/progress_table_test.cc LIBS chronik_share)
