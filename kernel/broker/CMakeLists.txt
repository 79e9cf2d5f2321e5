# The interfaces that the Kafka API and the admin API use, and BrokerNode, which assembles the layers below.
chronik_library(chronik_broker
  SOURCES admin_service.cc batch_forwarder.cc broker_node.cc election_waiters.cc group_reporter.cc lag_scan.cc shard_control_plane.cc shard_coordinators.cc
    missing_features.cc retention_keeper.cc shard_data_plane.cc
  PUBLIC chronik_controller chronik_coordinator)
chronik_hot_unit(shard_data_plane.cc)
chronik_alone(membership_test.cc)

chronik_test(broker_cluster_test SOURCES cluster_test.cc discovery_test.cc full_disk_test.cc idempotence_test.cc lost_majority_test.cc membership_test.cc metadata_changes_test.cc recovery_test.cc settings_test.cc
  transactions_test.cc txn_recovery_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_control_test SOURCES cluster_log_test.cc deposed_leader_test.cc health_test.cc one_cluster_test.cc
  quiescence_test.cc readiness_test.cc scrubber_test.cc store_move_test.cc
  LIBS chronik_broker chronik_health chronik_test_log_store chronik_test_transport)
chronik_test(broker_load_test SOURCES back_pressure_test.cc election_waiters_test.cc fetch_order_test.cc fetch_wake_test.cc
  partition_limits_test.cc producer_memory_test.cc
  LIBS chronik_broker chronik_test_log_store chronik_test_transport)
chronik_test(broker_groups_test SOURCES group_host_test.cc LIBS chronik_broker chronik_test_log_store)
chronik_test(broker_txn_test SOURCES txn_host_test.cc LIBS chronik_broker chronik_test_log_store)
chronik_test(broker_archive_test SOURCES aged_archive_test.cc archive_test.cc tiering_test.cc
  LIBS chronik_broker chronik_health chronik_test_log_store chronik_test_transport)
