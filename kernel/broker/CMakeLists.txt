# The use cases of a broker: produce, fetch, offsets, topics; the partitions of each shard and the metadata group.
chronik_library(chronik_broker
  SOURCES local_broker.cc local_broker_admin.cc local_broker_cluster.cc local_broker_data.cc local_broker_describe.cc local_broker_discovery.cc local_broker_groups.cc local_broker_join.cc local_broker_markers.cc local_broker_moves.cc local_broker_reassign.cc local_broker_recover.cc local_broker_topics.cc local_broker_transactions.cc local_broker_txn.cc
  PUBLIC chronik_controller chronik_coordinator)
chronik_alone(local_broker_join.cc local_broker_moves.cc local_broker_txn.cc membership_test.cc)

chronik_test(broker_cluster_test SOURCES cluster_test.cc discovery_test.cc full_disk_test.cc idempotence_test.cc lost_majority_test.cc membership_test.cc metadata_changes_test.cc recovery_test.cc settings_test.cc
  transactions_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_load_test SOURCES back_pressure_test.cc fetch_order_test.cc partition_limits_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_groups_test SOURCES group_host_test.cc LIBS chronik_broker chronik_test_log_store)
chronik_test(broker_txn_test SOURCES txn_host_test.cc LIBS chronik_broker chronik_test_log_store)
