# The formats of the internal entries of a partition, which the offline tools read too. Pure.
chronik_library(chronik_entries SOURCES copied_log.cc copy_state.cc freeze.cc loss.cc progress.cc progress_change.cc progress_table.cc
  PUBLIC chronik_metadata chronik_records)
chronik_test(entries_test SOURCES progress_table_test.cc LIBS chronik_entries)
