# One file per Kafka API, the table of all of them, and the mapping of errors.
chronik_library(chronik_api
  SOURCES access.cc acls.cc client_quotas.cc connection_gate.cc quota_hosts.cc quota_tracker.cc scram_credentials.cc standing.cc throttle.cc alter_replica_log_dirs.cc
          add_offsets_to_txn.cc add_partitions_to_txn.cc alter_configs.cc alter_partition_reassignments.cc api_versions.cc config_values.cc consumer_group_describe.cc consumer_group_heartbeat.cc
          create_partitions.cc create_topics.cc delegation_tokens.cc delete_groups.cc
          delete_records.cc delete_topics.cc
          describe_cluster.cc describe_configs.cc describe_groups.cc describe_log_dirs.cc describe_producers.cc describe_quorum.cc describe_topic_partitions.cc describe_transactions.cc elect_leaders.cc end_txn.cc errors.cc features.cc fetch.cc fetch_session.cc fetch_source.cc find_coordinator.cc group_call.cc
          heartbeat.cc init_producer_id.cc join_group.cc leave_group.cc list_config_resources.cc list_groups.cc list_offsets.cc list_partition_reassignments.cc list_transactions.cc metadata.cc offset_commit.cc offset_delete.cc offset_fetch.cc
          offset_for_leader_epoch.cc produce.cc sasl.cc sync_group.cc table.cc txn_offset_commit.cc unregister_broker.cc update_features.cc weight.cc write_txn_markers.cc
          owners.cc
  PUBLIC chronik_base chronik_protocol chronik_broker chronik_groups chronik_metadata chronik_planner chronik_security)
# Handlers that define the same file-local names are in different units.
chronik_unit(join_group.cc add_offsets_to_txn.cc offset_commit.cc)
chronik_hot_unit(add_partitions_to_txn.cc produce.cc)
chronik_unit(leave_group.cc end_txn.cc offset_fetch.cc)
chronik_hot_unit(fetch.cc fetch_session.cc init_producer_id.cc)

chronik_test(api_test
  SOURCES alter_configs_test.cc cluster_test.cc compaction_test.cc cut_off_test.cc delete_records_test.cc describe_test.cc fetch_session_test.cc fetch_test.cc groups_test.cc offset_fetch_test.cc offsets_test.cc old_clients_test.cc produce_test.cc reassign_test.cc
          retention_steps_test.cc table_test.cc topics_test.cc transactions_test.cc
  LIBS chronik_api chronik_queues_node chronik_streams_node chronik_telemetry_node chronik_protocol_random chronik_test_log_store)
chronik_alone(offsets_test.cc)
chronik_test(api_access_test SOURCES access_test.cc dynamic_configs_test.cc throttle_test.cc LIBS chronik_api chronik_queues_node chronik_streams_node chronik_telemetry_node chronik_test_log_store)
chronik_test(api_produce_errors_test SOURCES produce_errors_test.cc LIBS chronik_api chronik_queues_node chronik_streams_node chronik_telemetry_node chronik_test_log_store chronik_test_transport)
