# L1: the cluster's metadata as a state machine (the `__meta` Raft group) - commands, image, snapshot - and the rules for
# topic names and topic configs. Pure: no I/O, thread, clock or log.
chronik_library(chronik_metadata
  SOURCES acl_table.cc apply.cc broker_config.cc client_state.cc client_wire.cc cluster_version.cc command.cc config_value.cc
          datacenters.cc default_policy.cc deletion_attempt.cc dynamic_config.cc image.cc image_editor.cc kept_topic.cc link.cc link_claims.cc
          link_cut.cc long_names.cc replication_throttle.cc snapshot.cc topic_config.cc topic_config_keys.cc topic_name.cc
          topic_restore.cc owners.cc retention_guard.cc
  PUBLIC chronik_base)
chronik_test(metadata_test
  SOURCES apply_test.cc command_test.cc datacenters_test.cc deletion_attempt_test.cc replay_test.cc sorted_map_test.cc
  LIBS chronik_metadata)
chronik_test(metadata_rules_test SOURCES client_state_test.cc cluster_version_test.cc owners_test.cc topic_config_test.cc topic_name_test.cc LIBS chronik_metadata)
chronik_test(retention_guard_test SOURCES default_policy_test.cc retention_guard_test.cc LIBS chronik_metadata)
chronik_fuzzer(metadata_fuzz SOURCES metadata_fuzz.cc LIBS chronik_metadata CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
