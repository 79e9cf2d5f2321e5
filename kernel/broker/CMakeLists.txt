# The use cases of a broker: produce, fetch, offsets, topics; the partitions of each shard and the metadata group.
chronik_library(chronik_broker
  SOURCES config_plan.cc coordinator_log.cc fetch_operation.cc group_host.cc local_broker.cc local_broker_admin.cc local_broker_cluster.cc local_broker_data.cc local_broker_describe.cc
          local_broker_discovery.cc local_broker_groups.cc local_broker_join.cc local_broker_markers.cc local_broker_moves.cc local_broker_reassign.cc local_broker_recover.cc local_broker_topics.cc local_broker_transactions.cc local_broker_txn.cc
          log_cleaner.cc log_compaction.cc metadata_group.cc partition.cc partition_limits.cc partition_log_start.cc partition_reads.cc partition_transactions.cc produce_operation.cc raft_metrics.cc refused_batches.cc stored_batch.cc topic_plan.cc transaction_gate.cc txn_host.cc
  PUBLIC chronik_base chronik_metadata chronik_groups chronik_txn chronik_records chronik_log chronik_replica chronik_cluster chronik_host)
chronik_alone(local_broker_txn.cc membership_test.cc)

chronik_test(broker_cluster_test SOURCES cluster_test.cc discovery_test.cc full_disk_test.cc idempotence_test.cc lost_majority_test.cc membership_test.cc metadata_changes_test.cc recovery_test.cc settings_test.cc
  transactions_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_load_test SOURCES back_pressure_test.cc fetch_order_test.cc partition_limits_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_groups_test SOURCES coordinator_log_test.cc group_host_test.cc LIBS chronik_broker chronik_test_log_store)
chronik_test(broker_txn_test SOURCES txn_host_test.cc LIBS chronik_broker chronik_test_log_store)
