# The optimizer takes most of a release build's time, so only the data path and the benchmarks get the default, -O2. The lists
# below name the targets that get less. CHRONIK_FULL_OPTIMIZATION, which the packages use, ignores them.

# The paths of requests other than Produce and Fetch, and the simulator.
set(_chronik_targets_Os
  chronik_api chronik_broker chronik_coordinator chronik_groups chronik_host chronik_queues chronik_security chronik_txn
  chronik_diagnostics_node chronik_diagnostics_pure chronik_validators chronik_validators_node
  chronik_queues_node chronik_queues_pure chronik_mutants chronik_simulation log_wal_rig)
# The control plane. No part of chronikd gets less: the linker keeps one copy of each inline function, and the data path might
# call an unoptimized one.
set(_chronik_targets_Oz
  chronikd chronik_admin chronik_auth chronik_catalog chronik_config chronik_controller chronik_evidence chronik_health
  chronik_identity chronik_links chronik_links_node chronik_links_pure chronik_telemetry chronik_telemetry_node chronik_telemetry_pure
  chronik_balancer chronik_balancer_node chronik_balancer_pure chronik_datacenters chronik_datacenters_node
  chronik_datacenters_pure chronik_archive_node chronik_status_page_node
  chronik_policies_node chronik_membership chronik_metadata chronik_planner chronik_protocol
  chronik_streams chronik_streams_node chronik_streams_pure
  chronik_restore chronik_sdk_kafka chronik_setup chronik_stores chronik_undelete chronik_simulated_cluster chronik_store_workload)
# Programs and plugins that mostly wait.
set(_chronik_targets_O0
  chronikctl chronik-plugin-check metrics_prometheus_http discovery_consul discovery_dns_core discovery_etcd registry_core
  chronik_protocol_random log_rocksdb faulty_auth fixture_gateway fixture_registry fixture_slow_start fixture_throws telemetry_otlp
  policy_rules)

# Tests spend their run time in the libraries, so their own sources get the level that compiles fastest.
set(CHRONIK_TEST_FLAGS $<$<CONFIG:Release>:$<IF:${CHRONIK_CLANG},-O0,-Og>>)

# g++ gives the whole product one level, because it would need a precompiled header for each.
function(chronik_optimize target)
  foreach(level IN ITEMS Os Oz O0)
    if(CHRONIK_CLANG AND NOT CHRONIK_FULL_OPTIMIZATION AND target IN_LIST _chronik_targets_${level})
      target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-${level}>)
    endif()
  endforeach()
endfunction()

# chronik_hot_unit(a.cc ...): like chronik_unit, for the data path within a target of the lists above.
function(chronik_hot_unit)
  chronik_unit(${ARGN})
  set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:${CHRONIK_OPTIMIZE}>)
endfunction()
