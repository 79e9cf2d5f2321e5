# Runs the group and transaction coordinators on the partitions of their topics, and routes requests to them.
chronik_library(chronik_coordinator
  SOURCES coordinator_log.cc coordinators.cc group_host.cc key_partition.cc marker_channel.cc
          overrun_exchange.cc recent_tombstones.cc txn_host.cc txn_verifier.cc
  PUBLIC chronik_controller chronik_groups chronik_txn)
chronik_test(coordinator_test SOURCES coordinator_log_test.cc recent_tombstones_test.cc LIBS chronik_coordinator)
