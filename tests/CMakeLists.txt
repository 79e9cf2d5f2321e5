# What crosses modules; a module's own tests stand beside its code. lint/: the checks of the house. clients/: real Kafka
# clients against the real broker. cluster/: real processes that are killed
# and whose network fails (faulty_network.py) or whose DNS server changes its mind (dns_server.py). fixtures/: plugins for the tests of kernel/host,
# which adds them. fuzz/: replays what fuzzing found. scenario/: what the Raft core does step by step, as text. simulation/:
# nodes on a virtual clock and disk. peers/: fetches or builds what is compared and talked with. chronik_process.py starts a broker
# for the tests in Python. abi/: what the headers promise. sdk/: what is installed is enough to build a plugin. differential/: responses compared with Apache Kafka's. sinks/:
# snapshot sinks against real servers. transports/: transports through Toxiproxy. cli/: chronikctl. bench/: what the ABI,
# plugins and hot paths cost. age/: what grows with the history of a node.
if(NOT CHRONIK_TESTS)
  return()
endif()
# Debian's own interpreter: Debian's Kafka clients are installed for it.
set(Python3_EXECUTABLE /usr/bin/python3)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_subdirectory(lint)
if(TARGET chronik_raft_test_cluster)
  add_subdirectory(scenario)
endif()
add_subdirectory(bench)
add_subdirectory(simulation)

# chronik_python_test(name FILE x_test.py TIMEOUT seconds LABEL label [STORE target] [TRANSPORT plugin] [TESTS Class.test ...]):
# needs the broker. These tests are long and mostly wait, so they start first and run beside others; BUSY: it takes the
# place of three. STORE: every broker of the test uses this plugin as its log store.
# TRANSPORT: what clusters of the test use instead of transport_tcp.
# CONFIGURATION: only `ctest -C` with that word runs it.
function(chronik_python_test name)
  cmake_parse_arguments(A "BUSY" "FILE;TIMEOUT;LABEL;STORE;TRANSPORT;CONFIGURATION" "TESTS" ${ARGN})
  if(NOT TARGET chronikd)
    return()
  endif()
  set(environment "CHRONIK_BUILD=${CMAKE_BINARY_DIR};CHRONIK_SOURCE=${PROJECT_SOURCE_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests;PYTHONDONTWRITEBYTECODE=1")
  if(A_STORE)
    list(APPEND environment "CHRONIK_TEST_LOG_STORE=${CHRONIK_EXAMPLE_DIR}/${A_STORE}.so")
  endif()
  if(A_TRANSPORT)
    list(APPEND environment "CHRONIK_TEST_TRANSPORT=${A_TRANSPORT}")
  endif()
  math(EXPR A_TIMEOUT "${A_TIMEOUT} * ${CHRONIK_SLOWDOWN}")
  add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${A_FILE} -v ${A_TESTS}
    CONFIGURATIONS ${A_CONFIGURATION})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${A_TIMEOUT} LABELS ${A_LABEL} COST ${A_TIMEOUT} ENVIRONMENT "${environment}")
  if(A_BUSY)
    set_tests_properties(${name} PROPERTIES PROCESSORS 3)
  endif()
  if(A_CONFIGURATION STREQUAL "interop")
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()
chronik_python_test(clients_test FILE clients/clients_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(groups_test FILE clients/groups_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(transactions_test FILE clients/transactions_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(long_poll_test FILE clients/long_poll_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(large_requests_test FILE clients/large_requests_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(client_security_test FILE clients/security_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(differential_test FILE differential/replay_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(crash_test FILE cluster/crash_test.py TIMEOUT 900 LABEL cluster)

# Every example of configs/ is accepted as it is.
file(GLOB configs CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/packaging/systemd/*.toml ${PROJECT_SOURCE_DIR}/configs/*.toml ${PROJECT_SOURCE_DIR}/configs/*.json)
foreach(config IN LISTS configs)
  if(TARGET chronikd)
    get_filename_component(name ${config} NAME)
    add_test(NAME config_${name} COMMAND chronikd --check-config --config ${config})
  endif()
endforeach()
chronik_python_test(plugins_test FILE cluster/plugins_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(misbehaving_test FILE cluster/misbehaving_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(startup_test FILE cluster/startup_test.py TIMEOUT 600 LABEL cluster)
if(TARGET transport_tcp)
  chronik_python_test(cold_read_test FILE clients/cold_read_test.py TIMEOUT 300 LABEL clients)
  chronik_python_test(overload_test FILE clients/overload_test.py TIMEOUT 600 LABEL clients)
  chronik_python_test(plugin_calls_test FILE cluster/plugin_calls_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(cluster_test FILE cluster/cluster_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(settings_test FILE cluster/settings_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(outage_metrics_test FILE cluster/outage_metrics_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(metrics_test FILE cluster/metrics_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(reassign_test FILE cluster/reassign_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(membership_test FILE cluster/membership_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(lost_majority_test FILE cluster/lost_majority_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(overtaken_batch_test FILE cluster/overtaken_batch_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(cluster_compaction_test FILE cluster/compaction_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(new_store_test FILE cluster/new_store_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(cluster_gaps_test FILE cluster/gaps_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(log_start_test FILE cluster/log_start_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(kafka_parity_test FILE cluster/kafka_parity_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(dependencies_test FILE cluster/dependencies_test.py TIMEOUT 900 LABEL cluster)
  chronik_python_test(repair_test FILE cluster/repair_test.py TIMEOUT 600 LABEL cluster)
  if(TARGET discovery_dns)
    chronik_python_test(discovery_test FILE cluster/discovery_test.py TIMEOUT 600 LABEL cluster)
  endif()
  chronik_python_test(faults_test FILE cluster/faults_test.py TIMEOUT 900 LABEL cluster)
  chronik_python_test(production_test FILE cluster/production_test.py TIMEOUT 600 LABEL cluster BUSY)
  chronik_python_test(group_endurance_test FILE cluster/group_endurance_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(all_features_test FILE cluster/all_features_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(scale_test FILE cluster/scale_test.py TIMEOUT 600 LABEL cluster)
endif()
# A selection; `.ci/run faults` runs all of them on both transports.
if(TARGET transport_thrift)
  chronik_python_test(cluster_test_thrift FILE cluster/cluster_test.py TIMEOUT 600 LABEL cluster TRANSPORT transport_thrift
    TESTS ThreeNodes.test_any_node_takes_topics_and_messages_and_leaders_are_spread
          ThreeNodes.test_killed_leaders_cost_no_acked_message_and_no_long_gap
          ThreeNodes.test_a_node_that_is_told_to_stop_hands_over_first)
  chronik_python_test(node_security_test_thrift FILE cluster/node_security_test.py TIMEOUT 600 LABEL cluster
    TRANSPORT transport_thrift TESTS BetweenNodes)
  chronik_python_test(all_features_test_thrift FILE cluster/all_features_test.py TIMEOUT 600 LABEL cluster
    TRANSPORT transport_thrift CONFIGURATION sanitize)
  chronik_python_test(overload_test_thrift FILE clients/overload_test.py TIMEOUT 600 LABEL clients TRANSPORT transport_thrift
    TESTS LargeMessages)
  chronik_python_test(membership_test_thrift FILE cluster/membership_test.py TIMEOUT 600 LABEL cluster TRANSPORT transport_thrift
    TESTS Lives.test_a_node_that_lost_its_disk_gets_everything_back_while_messages_flow)
  chronik_python_test(faults_test_thrift FILE cluster/faults_test.py TIMEOUT 600 LABEL cluster TRANSPORT transport_thrift
    TESTS Partitions.test_a_leader_that_is_cut_off_acks_nothing_and_all_logs_agree_afterwards)
endif()
# `.ci/run faults`, which sets CHRONIK_TEST_LONG.
foreach(transport IN ITEMS tcp thrift)
  if(TARGET transport_${transport})
    foreach(test IN ITEMS faults production group_endurance cluster membership log_start discovery scale dependencies)
      chronik_python_test(long_${test}_test_${transport} FILE cluster/${test}_test.py TIMEOUT 1800 LABEL faults
        CONFIGURATION faults TRANSPORT transport_${transport})
    endforeach()
  endif()
endforeach()
chronik_python_test(large_sectors_test FILE cluster/large_sectors_test.py TIMEOUT 300 LABEL faults CONFIGURATION faults)
chronik_python_test(long_crash_test FILE cluster/crash_test.py TIMEOUT 900 LABEL faults CONFIGURATION faults)
if(TARGET transport_tcp)
  chronik_python_test(store_moves_test FILE cluster/storage_test.py TIMEOUT 600 LABEL cluster TESTS Moves)
endif()
if(TARGET transport_tcp AND TARGET chronikctl)
  chronik_python_test(links_test FILE cluster/links_test.py TIMEOUT 600 LABEL cluster TESTS Clusters)
endif()
# Some commands of chronikctl use librdkafka, whose threads crash under ThreadSanitizer (tools/bench/CMakeLists.txt).
if(TARGET transport_tcp AND TARGET chronikctl AND NOT CHRONIK_SANITIZE STREQUAL "thread")
  chronik_python_test(ctl_test FILE cli/ctl_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(version_test FILE cli/version_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(node_security_test FILE cluster/node_security_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(client_access_test FILE cluster/client_access_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(daily_work_test FILE cli/daily_work_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(remote_ctl_test FILE cli/remote_ctl_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(data_ctl_test FILE cli/data_ctl_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(lost_responses_test FILE cli/lost_responses_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(dev_broker_test FILE cli/dev_broker_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(credentials_test FILE clients/credentials_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(security_ctl_test FILE cli/security_ctl_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(balancer_test FILE cluster/balance_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(datacenters_test FILE cluster/datacenters_test.py TIMEOUT 900 LABEL cluster)
  chronik_python_test(datacenters_test_thrift FILE cluster/datacenters_test.py TIMEOUT 900 LABEL faults CONFIGURATION faults
    TRANSPORT transport_thrift)
  chronik_python_test(link_operations_test FILE cluster/links_test.py TIMEOUT 600 LABEL cluster TESTS Operations)
  chronik_python_test(link_kafka_conformance FILE cluster/links_test.py TIMEOUT 600 LABEL cluster TESTS Kit)
  chronik_python_test(queues_test FILE clients/queues_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(storage_test FILE cluster/storage_test.py TIMEOUT 900 LABEL cluster TESTS OneNode Faults Transports)
  chronik_python_test(returning_node_test FILE cluster/returning_node_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(lost_partition_test FILE cluster/lost_partition_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(directories_test FILE cluster/directories_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(old_copy_test FILE cluster/old_copy_test.py TIMEOUT 600 LABEL cluster)
  chronik_python_test(archive_test FILE cluster/archive_test.py TIMEOUT 900 LABEL cluster
    TESTS Bootstrap TieringAndRestore OneNode)
  chronik_python_test(long_archive_test FILE cluster/archive_test.py TIMEOUT 1800 LABEL faults CONFIGURATION faults
    TESTS Bootstrap TieringAndRestore)
  chronik_python_test(minio_archive_test FILE cluster/archive_test.py TIMEOUT 1800 LABEL wide CONFIGURATION wide
    TESTS Bootstrap TieringAndRestore Outage)
  if(TEST minio_archive_test)
    set_property(TEST minio_archive_test APPEND PROPERTY ENVIRONMENT CHRONIK_TEST_SINK=minio CHRONIK_TEST_LONG=1)
  endif()
endif()
if(TARGET transport_tcp AND TARGET chronik-load)
  chronik_python_test(load_generator_test FILE bench/load_generator_test.py TIMEOUT 600 LABEL clients)
endif()
# `.ci/run age` runs the full form. A sanitizer's allocator would distort the counts of memory.
if(TARGET transport_tcp AND NOT CHRONIK_SANITIZE)
  chronik_python_test(age_test FILE age/age_test.py TIMEOUT 900 LABEL cluster TESTS --small)
  chronik_python_test(observe_test FILE age/observe_test.py TIMEOUT 600 LABEL cluster TESTS --small)
endif()
if(TARGET chronik-bench)
  chronik_python_test(stall_probe_test FILE bench/stall_probe_test.py TIMEOUT 600 LABEL clients)
endif()
chronik_python_test(bench_report_test FILE bench/report_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(bench_link_copy_test FILE bench/link_copy_test.py TIMEOUT 600 LABEL clients)
chronik_python_test(service_test FILE cluster/service_test.py TIMEOUT 600 LABEL cluster)
chronik_python_test(hostile_test FILE cluster/hostile_test.py TIMEOUT 600 LABEL cluster)

# A vendor's build is not sanitized, so it is tried with the broker that is not.
if(NOT CHRONIK_SANITIZE)
  chronik_python_test(guide_test FILE sdk/guide_test.py TIMEOUT 600 LABEL sdk)
  chronik_python_test(plugin_check_test FILE sdk/plugin_check_test.py TIMEOUT 600 LABEL sdk)
  chronik_python_test(cluster_check_test FILE sdk/cluster_check_test.py TIMEOUT 600 LABEL sdk)
endif()

# The stores of sdk/examples in the place of log_wal: the broker's own tests, unchanged.
foreach(store IN ITEMS store_c store_rust)
  if(TARGET ${store})
    chronik_python_test(clients_test_${store} FILE clients/clients_test.py TIMEOUT 600 LABEL sdk STORE ${store})
    chronik_python_test(crash_test_${store} FILE cluster/crash_test.py TIMEOUT 600 LABEL sdk STORE ${store}
      TESTS Crash.test_kill_9_at_random_moments_loses_no_acked_message
            Crash.test_sigterm_under_load_fails_no_acked_write_and_ends_with_zero
            Crash.test_a_failed_fdatasync_stops_the_broker_and_keeps_what_was_acked)
  endif()
endforeach()

add_test(NAME abi_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/abi/abi_test.py -v)
set_tests_properties(abi_test PROPERTIES TIMEOUT 600 LABELS abi
  ENVIRONMENT "CHRONIK_SOURCE=${PROJECT_SOURCE_DIR};PYTHONDONTWRITEBYTECODE=1")
chronik_python_test(rocksdb_test FILE sdk/rocksdb_test.py TIMEOUT 900 LABEL rocksdb CONFIGURATION rocksdb)
chronik_python_test(stores_test FILE sdk/stores_test.py TIMEOUT 600 LABEL sdk)
if(TARGET transport_tcp)
  chronik_python_test(interop_test FILE clients/interop_test.py TIMEOUT 4500 LABEL interop CONFIGURATION interop)
  chronik_python_test(interop_java_test FILE clients/interop_java_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop)
  chronik_python_test(interop_transactions_test FILE clients/interop_transactions_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop)
  chronik_python_test(interop_platform_test FILE clients/interop_platform_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop)
endif()
chronik_python_test(recipes_test FILE recipes/recipes_test.py TIMEOUT 2400 LABEL interop CONFIGURATION interop)
chronik_python_test(interop_links_test FILE clients/interop_links_test.py TIMEOUT 1200 LABEL interop CONFIGURATION interop)
chronik_python_test(interop_queues_test FILE clients/interop_queues_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop)
chronik_python_test(interop_tools_test FILE clients/interop_tools_test.py TIMEOUT 600 LABEL interop CONFIGURATION interop)
chronik_python_test(interop_security_test FILE clients/interop_security_test.py TIMEOUT 1500 LABEL interop CONFIGURATION interop)
chronik_python_test(interop_security_tools_test FILE clients/interop_security_tools_test.py TIMEOUT 900 LABEL interop CONFIGURATION interop)
if(TARGET discovery_etcd AND TARGET discovery_consul AND TARGET transport_tcp)
  chronik_python_test(registry_test FILE cluster/registry_test.py TIMEOUT 600 LABEL cluster TESTS Unreachable)
  chronik_python_test(real_registry_test FILE cluster/registry_test.py TIMEOUT 1500 LABEL wide CONFIGURATION wide TESTS RealServers)
endif()
if(TARGET snapshot_s3)
  chronik_python_test(s3_test FILE sinks/s3_test.py TIMEOUT 1500 LABEL wide CONFIGURATION wide)
endif()
if(TARGET transport_tcp AND TARGET transport_thrift)
  chronik_python_test(toxiproxy_test FILE transports/toxiproxy_test.py TIMEOUT 900 LABEL wide CONFIGURATION wide)
endif()
add_subdirectory(compat)
# `.ci/run sanitize`. These tests need only the target `broker`.
foreach(test IN ITEMS all_features_test all_features_test_thrift client_security_test cluster_compaction_test cluster_gaps_test
                      cold_read_test lost_partition_test returning_node_test
                      groups_test large_requests_test link_operations_test links_test queues_test
                      storage_test store_moves_test transactions_test)
  if(TEST ${test})
    set_property(TEST ${test} APPEND PROPERTY LABELS sanitize)
  endif()
endforeach()
add_subdirectory(histories)
add_subdirectory(kafka_suite)
add_subdirectory(manual)
add_subdirectory(packaging)
