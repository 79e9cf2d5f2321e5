# The delivery of a partition's records to share groups, and its stored form. Pure.
chronik_library(chronik_share SOURCES delay_gate.cc delivery.cc ../../kernel/partition/entries/progress.cc ../../kernel/partition/entries/progress_table.cc PUBLIC chronik_base)
chronik_test(share_test SOURCES delay_gate_test.cc delivery_test.cc ../../kernel/partition/entries/progress_table_test.cc LIBS chronik_share)
