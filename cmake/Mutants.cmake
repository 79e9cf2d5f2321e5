# The sources that have known bugs behind CHRONIK_MUTANT (kernel/base/mutation.h). tests/simulation and tests/histories compile
# them again with the bugs. A program's own objects come before those of libraries, so the linker then leaves out the originals.
# For that, a unity build gives each folder's mutated sources a unit of their own.
set(CHRONIK_MUTATED_SOURCES
  kernel/admin/health.cc
  kernel/api/delete_topics.cc
  kernel/archive/lease_watch.cc kernel/archive/sweep.cc kernel/archive/upload_planner.cc
  kernel/cluster/relay.cc
  kernel/controller/cluster_state.cc kernel/controller/main/controller.cc kernel/controller/topics/leader_tracker.cc
  kernel/controller/membership/copy_check.cc kernel/controller/peers/vitals_exchange.cc
  kernel/controller/membership/floor_exchange.cc
  kernel/groups/copied_offset.cc
  kernel/health/lane_watch.cc
  features/links/pure/copy.cc
  features/archive/horizon_search.cc features/archive/restore/transaction_cut.cc
  kernel/membership/admission.cc kernel/membership/bootstrap.cc kernel/membership/stamp_keeper.cc
  kernel/metadata/apply.cc kernel/metadata/datacenters.cc
  kernel/partition/expiry_search.cc kernel/partition/fetch_operation.cc kernel/partition/log_compaction.cc
  kernel/partition/log_move.cc kernel/partition/partition_manager.cc
  kernel/partition/partition_archive.cc kernel/partition/partition_state.cc kernel/partition/partition_writer.cc
  kernel/partition/remote_replicas.cc kernel/partition/replica_set.cc kernel/partition/retention.cc
  features/datacenters/pure/failover.cc kernel/planner/surviving_majority.cc
  features/queues/dead_letter_writer.cc features/queues/queue.cc
  kernel/raft/configuration.cc kernel/raft/election.cc kernel/raft/floor.cc kernel/raft/follower.cc kernel/raft/membership.cc
  kernel/raft/deferred_sync.cc kernel/raft/quiescence.cc kernel/raft/raft.cc kernel/raft/read_barrier.cc kernel/raft/replication.cc
  kernel/replica/deferred_sync.cc
  kernel/replica/apply.cc kernel/replica/full_followers.cc kernel/replica/in_sync.cc kernel/replica/replica.cc
  kernel/replica/repair.cc kernel/replica/snapshots.cc
  features/queues/pure/delivery.cc features/queues/pure/key_gate.cc
  kernel/archive/sink/chunk_upload.cc
  kernel/stores/catalog.cc kernel/stores/catch_up_room.cc kernel/stores/placement.cc kernel/stores/replacement.cc
  plugins/log_wal/bulk_writer.cc plugins/log_wal/flusher.cc plugins/log_wal/format.cc plugins/log_wal/group.cc
  plugins/log_wal/early_references.cc plugins/log_wal/found_journal.cc plugins/log_wal/journal_writer.cc
  plugins/log_wal/lane.cc plugins/log_wal/recovery.cc plugins/log_wal/segment.cc plugins/log_wal/torn_write.cc)
list(TRANSFORM CHRONIK_MUTATED_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/)
