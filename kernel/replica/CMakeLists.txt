# Drives one Raft group each: the core's decisions become writes, messages, applied entries and answers.
chronik_library(chronik_replica
  SOURCES apply.cc bootstrap.cc checkpoint.cc in_sync.cc messages.cc persist.cc reads.cc recovery_limits.cc recovery_throttle.cc
    full_followers.cc repair.cc replica.cc rewrite.cc snapshot_transfer.cc snapshots.cc ticks.cc
    catch_up.cc deferred_sync.cc peer_windows.cc window_controller.cc
  PUBLIC chronik_base chronik_log chronik_raft
  PRIVATE chronik_records)

chronik_test(replica_test SOURCES in_sync_test.cc recovery_throttle_test.cc replica_test.cc tick_schedule_test.cc LIBS chronik_replica chronik_records chronik_test_log_store)
chronik_test(peer_windows_test SOURCES peer_windows_test.cc LIBS chronik_replica)
chronik_test(full_followers_test SOURCES full_followers_test.cc LIBS chronik_replica chronik_raft_test_cluster)
