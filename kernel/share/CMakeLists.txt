# The delivery of a partition's records to share groups, and its stored form. Pure.
chronik_library(chronik_share SOURCES delivery.cc progress.cc progress_table.cc PUBLIC chronik_base)
chronik_test(share_test SOURCES delivery_test.cc progress_table_test.cc LIBS chronik_share)
