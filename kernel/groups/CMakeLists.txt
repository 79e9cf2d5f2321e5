# Consumer groups: Kafka's group coordinator of one partition of `__consumer_offsets`, as a pure state machine - classic
# groups, consumer groups (KIP-848), committed offsets and their records. No I/O, thread, clock or log.
chronik_library(chronik_groups
  SOURCES assignor.cc classic_group.cc classic_join.cc classic_rebalance.cc classic_requests.cc
    consumer_classic_members.cc consumer_group.cc consumer_members.cc consumer_protocol.cc consumer_subscriptions.cc
    coordinator.cc core.cc failed.cc migration.cc offset_requests.cc offsets.cc reconcile.cc record.cc renew.cc subscription.cc
    copied_offset.cc loss_record.cc lost_records.cc share_group.cc added_partitions.cc overruns.cc
  PUBLIC chronik_base)
chronik_test(groups_record_test SOURCES record_test.cc LIBS chronik_groups)
chronik_test(groups_classic_test SOURCES classic_members_test.cc classic_test.cc LIBS chronik_groups)
chronik_test(groups_property_test SOURCES consumer_property_test.cc property_test.cc LIBS chronik_groups)
chronik_test(groups_consumer_test SOURCES assignor_test.cc consumer_test.cc migration_test.cc LIBS chronik_groups)
chronik_test(groups_offsets_test SOURCES copied_offset_test.cc lost_records_test.cc memory_test.cc offsets_test.cc
  skipped_records_test.cc LIBS chronik_groups)
chronik_fuzzer(groups_fuzz SOURCES groups_fuzz.cc LIBS chronik_groups CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
