# Reads an archive without its cluster, and founds a new cluster from it.
chronik_library(chronik_catalog SOURCES catalog.cc PUBLIC chronik_sink)
chronik_library(chronik_restore
  SOURCES group_offsets.cc log_writer.cc partition_restore.cc restore.cc transaction_cut.cc transaction_scan.cc
  PUBLIC chronik_catalog chronik_groups chronik_partition chronik_txn)
chronik_test(group_offsets_test SOURCES group_offsets_test.cc LIBS chronik_restore)
chronik_test(transaction_cut_test SOURCES transaction_cut_test.cc LIBS chronik_restore)
