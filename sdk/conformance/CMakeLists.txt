# The conformance kit: one GoogleTest program per interface that loads any plugin by path and holds it to its header.
# `chronik-log-store-conformance --plugin my_store.so` is what a vendor runs, and what our own stores pass in CI.
if(NOT CHRONIK_TESTS)
  return()
endif()
# The ctest timeout of a suite: it ends a hang, and is out of reach of a loaded machine. Cached for sdk/examples.
math(EXPR _timeout "900 * ${CHRONIK_SLOWDOWN}")
set(CHRONIK_CONFORMANCE_TIMEOUT ${_timeout} CACHE INTERNAL "")

chronik_executable(chronik-log-store-conformance
  SOURCES
    common/kit_child.cc
    common/kit_options.cc
    common/plugin_file.cc
    log_store/append_test.cc
    log_store/concurrency_test.cc
    log_store/compare.cc
    log_store/contract_test.cc
    log_store/crash_test.cc
    log_store/damage_test.cc
    log_store/disk_full_test.cc
    log_store/durability_test.cc
    log_store/gap_model.cc
    log_store/gap_test.cc
    log_store/group_test.cc
    log_store/history.cc
    log_store/instance.cc
    log_store/main.cc
    log_store/model.cc
    log_store/model_test.cc
    log_store/options.cc
    log_store/pressure_test.cc
    log_store/process.cc
    log_store/read_test.cc
    log_store/rewrite_test.cc
    log_store/join_test.cc
    log_store/locate_test.cc
    log_store/size_test.cc
    log_store/space_test.cc
    log_store/submission.cc
    log_store/sync_failure_test.cc
    log_store/sync_test.cc
    log_store/truncate_test.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)

chronik_alone(log_store/rewrite_test.cc)
chronik_alone(log_store/sync_test.cc)  # defines functions of the C library

configure_file(cluster_check.py ${CMAKE_BINARY_DIR}/bin/chronik-cluster-conformance COPYONLY)
install(PROGRAMS cluster_check.py DESTINATION bin RENAME chronik-cluster-conformance COMPONENT sdk)

# chronik_log_store_conformance(target [options ...]): the suite on one plugin of this build, one ctest case.
function(chronik_log_store_conformance plugin)
  add_test(NAME ${plugin}_conformance
    COMMAND chronik-log-store-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

if(TARGET log_memory)
  # Small bounds, so that they are reached.
  chronik_log_store_conformance(log_memory --option max_entry_bytes=8MiB --option max_inflight_bytes=1MiB)
endif()
if(TARGET log_wal)
  # Small files, so that they are closed, recycled and dropped often.
  chronik_log_store_conformance(log_wal --option journal_file_size=1MiB --option segment_size=1MiB
    --option erase_delay=1s --erase-ms 1000)
endif()

chronik_executable(chronik-transport-conformance
  SOURCES
    common/kit_options.cc
    common/plugin_file.cc
    transport/callbacks.cc
    transport/faults_test.cc
    transport/flow.cc
    transport/frames_test.cc
    transport/hostile_test.cc
    transport/identity_test.cc
    transport/impostor_test.cc
    transport/lifecycle_test.cc
    transport/loss_test.cc
    transport/main.cc
    transport/names_test.cc
    transport/node.cc
    transport/options.cc
    transport/peers_test.cc
    transport/pressure_test.cc
    transport/proxy.cc
    transport/secret_test.cc
    transport/stream_test.cc
    transport/toxiproxy.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)

chronik_executable(chronik-transport-bench
  SOURCES
    common/plugin_file.cc
    transport/bench.cc
  LIBS chronik_sdk ${CMAKE_DL_LIBS})
chronik_alone(transport/pressure_test.cc)
chronik_alone(transport/names_test.cc)  # defines a function of the C library

# chronik_transport_conformance(name plugin [options ...]): the suite on one plugin of this build, one ctest case.
function(chronik_transport_conformance name plugin)
  add_test(NAME ${name}
    COMMAND chronik-transport-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

# Certificates for the suites that run under TLS, made anew in each test run.
set(CHRONIK_TEST_CERTIFICATES ${CMAKE_BINARY_DIR}/test_certificates)
add_test(NAME transport_certificates
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/transport/make_certificates.sh ${CHRONIK_TEST_CERTIFICATES})
set_tests_properties(transport_certificates PROPERTIES FIXTURES_SETUP transport_certificates)

# Short pauses between attempts to connect; small queues, so that they fill.
set(_transport_options --option reconnect_backoff_min=10ms --option reconnect_backoff_max=200ms
    --option max_queued_bytes=4MiB)
# Only the tests that wait for a timeout get short ones, and they tolerate a connection that a stalled thread loses. In
# all others no timeout can expire, which also shows that they wait for none.
set(_timed Loss.ASilentPeer* Loss.AnIdleConnection* Loss.AReceiverThatTakesNothing* Loss.DamagedBytes*
    Hostile.ACrowd* Names.* *Impostor*/OneByte *Impostor*/HalfAFrameAndSilence *OneWaySilence* Faults.FlippedBits*)
list(JOIN _timed ":" _timed)
set(_short_timeouts --option idle_timeout=1s --option connect_timeout=2s)
set(_long_timeouts --option idle_timeout=10m --option connect_timeout=5m)
set(_conformance ${_long_timeouts} --gtest_filter=-*Faults*:${_timed})
set(_faults ${_long_timeouts} --gtest_filter=*Faults*-${_timed})
set(_timeouts ${_short_timeouts} --gtest_filter=${_timed})
set(_tls --option tls=required --option tls_ca_file=${CHRONIK_TEST_CERTIFICATES}/ca.pem
    --option tls_cert_file=${CHRONIK_TEST_CERTIFICATES}/node.pem
    --option tls_key_file=${CHRONIK_TEST_CERTIFICATES}/node.key)
set(_refused)
foreach(_kind other expired)
  list(APPEND _refused --refused
    "${_kind}:tls_cert_file=${CHRONIK_TEST_CERTIFICATES}/${_kind}-node.pem,tls_key_file=${CHRONIK_TEST_CERTIFICATES}/${_kind}-node.key")
endforeach()
list(APPEND _refused --refused plain:tls=off --reloaded expired)
# With a cluster secret only the handshake differs from TLS with certificates, so fewer tests run.
set(_secret ${_long_timeouts} --gtest_filter=Secret.*:Identity.*:Peers.PresentTheirHellos*
    --option tls=required --option secret_file=${CHRONIK_TEST_CERTIFICATES}/secret
    --refused other:secret_file=${CHRONIK_TEST_CERTIFICATES}/other-secret --reloaded other
    --refused "certificate:secret_file=,tls_ca_file=${CHRONIK_TEST_CERTIFICATES}/ca.pem,tls_cert_file=${CHRONIK_TEST_CERTIFICATES}/node.pem,tls_key_file=${CHRONIK_TEST_CERTIFICATES}/node.key")
foreach(_plugin transport_tcp transport_thrift)
  if(TARGET ${_plugin})
    foreach(_part conformance faults timeouts)
      chronik_transport_conformance(${_plugin}_${_part} ${_plugin} ${_transport_options} ${_${_part}})
      chronik_transport_conformance(${_plugin}_tls_${_part} ${_plugin} ${_transport_options} ${_${_part}} ${_tls} ${_refused})
      set_tests_properties(${_plugin}_tls_${_part} PROPERTIES FIXTURES_REQUIRED transport_certificates)
    endforeach()
    add_test(NAME ${_plugin}_many_peers CONFIGURATIONS wide
      COMMAND chronik-transport-conformance --plugin $<TARGET_FILE:${_plugin}> ${_long_timeouts}
        --gtest_also_run_disabled_tests --gtest_filter=*ThreeHundred*)
    set_tests_properties(${_plugin}_many_peers PROPERTIES LABELS wide TIMEOUT 300)
    chronik_transport_conformance(${_plugin}_secret ${_plugin} ${_transport_options} ${_secret})
    set_tests_properties(${_plugin}_secret PROPERTIES FIXTURES_REQUIRED transport_certificates)
  endif()
endforeach()
# A Thrift session's first connection is idle during the TLS handshakes of the others. Under ThreadSanitizer these fit
# into the short idle_timeout only if no other test runs.
if(TARGET transport_thrift AND CHRONIK_SANITIZE STREQUAL thread)
  set_tests_properties(transport_thrift_tls_timeouts PROPERTIES RUN_SERIAL TRUE)
endif()
if(TARGET transport_tcp)
  # Two nodes then have three connections for each lane, all on I/O threads.
  set(_threaded transport_tcp ${_transport_options} --option io_threads=6)
  chronik_transport_conformance(transport_tcp_threads_timeouts ${_threaded} ${_timeouts})
  chronik_transport_conformance(transport_tcp_threads_faults ${_threaded} ${_faults})
  chronik_transport_conformance(transport_tcp_threads_tls ${_threaded} ${_conformance} ${_tls} ${_refused})
  set_tests_properties(transport_tcp_threads_tls PROPERTIES FIXTURES_REQUIRED transport_certificates)
endif()

# --- snapshot sinks: chronik-snapshot-sink-conformance --plugin my_sink.so ---
chronik_executable(chronik-snapshot-sink-conformance
  SOURCES
    common/kit.cc
    common/kit_child.cc
    common/kit_options.cc
    common/plugin_file.cc
    snapshot_sink/child.cc
    snapshot_sink/contract_test.cc
    snapshot_sink/crash_test.cc
    snapshot_sink/get_test.cc
    snapshot_sink/key_test.cc
    snapshot_sink/main.cc
    snapshot_sink/model_test.cc
    snapshot_sink/put_test.cc
    snapshot_sink/reading.cc
    snapshot_sink/sink.cc
  LIBS chronik_sdk isal GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)

chronik_executable(chronik-snapshot-sink-bench
  SOURCES
    common/kit.cc
    common/kit_options.cc
    common/plugin_file.cc
    snapshot_sink/bench.cc
    snapshot_sink/reading.cc
    snapshot_sink/sink.cc
  LIBS chronik_sdk isal GTest::gtest ${CMAKE_DL_LIBS})

# chronik_snapshot_sink_conformance(target [options ...]): the suite on one plugin of this build, one ctest case.
function(chronik_snapshot_sink_conformance plugin)
  add_test(NAME ${plugin}_conformance
    COMMAND chronik-snapshot-sink-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

if(TARGET snapshot_local)
  chronik_snapshot_sink_conformance(snapshot_local)
endif()

# --- discoveries: chronik-discovery-conformance --plugin my_discovery.so ---
chronik_executable(chronik-discovery-conformance
  SOURCES
    common/kit.cc
    common/kit_options.cc
    common/plugin_file.cc
    discovery/contract_test.cc
    discovery/main.cc
    discovery/watcher.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)

# chronik_discovery_conformance(target [options ...]): the suite on one plugin of this build, one ctest case.
function(chronik_discovery_conformance plugin)
  add_test(NAME ${plugin}_conformance
    COMMAND chronik-discovery-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

if(TARGET discovery_static)
  chronik_discovery_conformance(discovery_static)
endif()
if(TARGET discovery_dns)
  # Nobody answers there; the plugin's own tests have servers that do.
  chronik_discovery_conformance(discovery_dns --option service=_chronik._tcp.test --option servers=127.0.0.1:1
    --option timeout=50ms)
endif()

# --- metrics exporters: chronik-metrics-exporter-conformance --plugin my_exporter.so ---
chronik_executable(chronik-metrics-exporter-conformance
  SOURCES
    common/kit.cc
    common/kit_options.cc
    common/plugin_file.cc
    metrics_exporter/client_test.cc
    metrics_exporter/contract_test.cc
    metrics_exporter/exporter.cc
    metrics_exporter/feed.cc
    metrics_exporter/main.cc
    metrics_exporter/scrape_test.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)

# chronik_metrics_exporter_conformance(target [options ...]): the suite on one plugin of this build, one ctest case.
function(chronik_metrics_exporter_conformance plugin)
  add_test(NAME ${plugin}_conformance
    COMMAND chronik-metrics-exporter-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

if(TARGET metrics_prometheus)
  chronik_metrics_exporter_conformance(metrics_prometheus)
endif()

# --- chronik-plugin-check my_plugin.so: file, descriptor, and the kits above, for whatever the plugin offers (check/) ---
find_package(jsoncpp REQUIRED)
chronik_executable(chronik-plugin-check
  SOURCES
    check/child_process.cc
    check/descriptor.cc
    check/elf_file.cc
    check/kits.cc
    check/main.cc
    check/report.cc
  LIBS chronik_sdk jsoncpp_lib ${CMAKE_DL_LIBS}
  INSTALL sdk)
add_dependencies(chronik-plugin-check chronik-log-store-conformance chronik-transport-conformance
  chronik-snapshot-sink-conformance chronik-discovery-conformance chronik-metrics-exporter-conformance)

# --- authenticators and authorizers: chronik-authenticator-conformance --plugin my_auth.so, and likewise authorizer ---
set(_auth_common common/kit.cc common/kit_options.cc common/plugin_file.cc common/sinkless_instance.cc)
chronik_executable(chronik-authenticator-conformance
  SOURCES ${_auth_common} authenticator/contract_test.cc authenticator/login_driver.cc authenticator/main.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)
chronik_executable(chronik-authorizer-conformance
  SOURCES ${_auth_common} authorizer/contract_test.cc authorizer/main.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)
add_dependencies(chronik-plugin-check chronik-authenticator-conformance chronik-authorizer-conformance)

# chronik_auth_conformance(authenticator|authorizer target [flags ...]): the suite on one plugin of this build, one ctest case.
function(chronik_auth_conformance kit plugin)
  add_test(NAME ${plugin}_${kit}_conformance COMMAND chronik-${kit}-conformance --plugin $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_${kit}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endfunction()

# tests/sdk/plugin_check_test.py runs both kits on each of its faults.
chronik_plugin(faulty_auth SOURCES test/faulty_auth.cc LIBS Threads::Threads DIR ${CHRONIK_TEST_DIR}/faulty_auth)

# --- link sources: chronik-link-source-conformance --plugin my_source.so --source HOST:PORT --topic NAME ---
chronik_executable(chronik-link-source-conformance
  SOURCES ${_auth_common} link_source/contract_test.cc
  LIBS chronik_sdk isal GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)
add_dependencies(chronik-plugin-check chronik-link-source-conformance)
chronik_executable(link-probe SOURCES ${_auth_common} test/link_probe.cc LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS} GTEST)

# --- receivers of client metrics: chronik-client-metrics-conformance --plugin my_receiver.so ---
chronik_executable(chronik-client-metrics-conformance
  SOURCES ${_auth_common} client_metrics/contract_test.cc
  LIBS chronik_sdk GTest::gtest ${CMAKE_DL_LIBS}
  INSTALL sdk GTEST)
add_dependencies(chronik-plugin-check chronik-client-metrics-conformance)

# --- record validators and topic policies: chronik-validator-conformance --plugin my_validator.so, and likewise topic-policy ---
add_library(kit_common OBJECT ${_auth_common})
_chronik_root(kit_common)
chronik_precompile(kit_common test)
target_link_libraries(kit_common PUBLIC chronik_sdk GTest::gtest ${CMAKE_DL_LIBS})
chronik_executable(chronik-validator-conformance SOURCES validator/contract_test.cc LIBS kit_common INSTALL sdk GTEST)
chronik_executable(chronik-topic-policy-conformance SOURCES topic_policy/contract_test.cc LIBS kit_common INSTALL sdk GTEST)
add_dependencies(chronik-plugin-check chronik-validator-conformance chronik-topic-policy-conformance)
chronik_executable(rules-probe SOURCES test/rules_probe.cc LIBS kit_common jsoncpp_lib crypto GTEST)
