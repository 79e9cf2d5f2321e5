# The partitions of one shard: their replicas, produce, fetch, retention, compaction, scrubbing and archiving.
chronik_library(chronik_partition
  SOURCES append_times.cc archived_state_loader.cc archiver.cc chunk_scan.cc compaction_progress.cc damage_scanner.cc
          deleted_records.cc expiry_search.cc fetch_operation.cc gap_planner.cc
          internal_bytes.cc leadership_events.cc linked_log.cc log_cleaner.cc log_compaction.cc log_losses.cc log_move.cc log_scrubber.cc log_start.cc
          partition.cc partition_archive.cc partition_manager.cc partition_reader.cc partition_state.cc partition_writer.cc
          partition_series.cc produce_operation.cc published_ends.cc raft_metrics.cc refused_batches.cc remote_replicas.cc
          replica_lifecycle.cc replica_options.cc
          replica_set.cc retention.cc retention_state.cc segments.cc
          shard_archive.cc stored_batch.cc timestamp_search.cc topic_traffic.cc transaction_gate.cc write_pause.cc
  PUBLIC chronik_entries chronik_model chronik_metadata chronik_log chronik_stores chronik_sink chronik_replica chronik_cluster chronik_host)
chronik_test(partition_test
  SOURCES ack_queue_test.cc append_times_test.cc early_acks_test.cc partition_state_test.cc partition_test.cc replica_lifecycle_test.cc
          gap_planner_test.cc internal_bytes_test.cc partition_series_test.cc segments_test.cc topic_traffic_test.cc
  LIBS chronik_partition chronik_test_log_store)
