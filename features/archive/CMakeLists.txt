# The operator's side of the archive: its status, deleted topics, and restores. Uploads, tiered reads and the lease are the
# kernel's, because retention and compaction delete by them.
add_subdirectory(restore)
chronik_library(chronik_undelete
  SOURCES backup_search.cc coordinator_agent.cc freezer.cc group_offset.cc leader_agent.cc messages.cc
          partition_refill.cc plan.cc refill_entries.cc restore_supervisor.cc service.cc flusher.cc stop_flush.cc
          horizon_keeper.cc horizon_search.cc
  PUBLIC chronik_broker
  PRIVATE chronik_security)
add_subdirectory(node)
chronik_test(undelete_service_test SOURCES horizon_test.cc undelete_test.cc
  LIBS chronik_undelete chronik_health chronik_test_log_store chronik_test_transport)
