# The lower half of chronik-sim: a virtual clock, simulated threads and a simulated disk, and on them the log_wal plugin as
# it is shipped. scheduler.h says how a run works.
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS context)

# chronik_long_test(name [property value ...]): the same test program once more, with CHRONIK_TEST_LONG, for
# `ctest -C long -L long`.
function(chronik_long_test name)
  add_test(NAME ${name}_long CONFIGURATIONS long COMMAND ${name})
  set_tests_properties(${name}_long PROPERTIES TIMEOUT 3600 LABELS long ${ARGN}
    ENVIRONMENT "CHRONIK_TEST_LONG=1;CHRONIK_BUILD=${CMAKE_BINARY_DIR};CHRONIK_SOURCE=${PROJECT_SOURCE_DIR}")
endfunction()

chronik_library(chronik_simulated_threads
  SOURCES executor.cc fiber.cc process.cc scheduler.cc simulated_threads.cc trace.cc
  PUBLIC chronik_base chronik_interfaces Boost::context)
chronik_test(scheduler_test SOURCES scheduler_test.cc LIBS chronik_simulated_threads)

if(NOT TARGET log_wal_core)
  return()
endif()
# The plugin's own list of sources, but for the operating system's files; with threads.h meaning ours. A program links this
# or log_wal_core, never both.
get_target_property(sources log_wal_core SOURCES)
list(REMOVE_ITEM sources cache_id.cc posix_file_system.cc staging_pool.cc)
list(APPEND sources plugin.cc faulty_file_system.cc)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/plugins/log_wal/)
chronik_library(chronik_simulation
  SOURCES disk.cc plugin_host.cc sim_store.cc ${sources}
  PUBLIC chronik_simulated_threads chronik_interfaces isal zstd)
target_compile_definitions(chronik_simulation PUBLIC CHRONIK_SIMULATED_THREADS)
target_compile_options(chronik_simulation PUBLIC "SHELL:-iquote \"${CMAKE_CURRENT_SOURCE_DIR}\"")
chronik_test(simulated_disk_test SOURCES disk_test.cc LIBS chronik_simulation)
if(CHRONIK_TESTS)
  chronik_library(chronik_store_workload SOURCES store_workload.cc PUBLIC chronik_simulation chronik_log)
  chronik_test(simulated_store_test SOURCES simulated_store_test.cc LIBS chronik_store_workload TIMEOUT 600)
endif()

# The upper half: clusters of the kernel on it; in brokers/ of whole brokers.
if(NOT TARGET chronik_broker)
  return()
endif()
find_package(gflags REQUIRED)
chronik_library(chronik_simulated_cluster
  SOURCES campaign.cc clients.cc cluster.cc faults.cc machine.cc network.cc node.cc oracle.cc run.cc workload.cc
          brokers/archive.cc brokers/cluster.cc brokers/datacenters.cc brokers/disaster.cc brokers/faults.cc
          brokers/formation.cc brokers/history.cc brokers/identity.cc
          brokers/node.cc brokers/old_copies.cc brokers/oracle.cc brokers/rolling_upgrade.cc brokers/run.cc
          brokers/transport.cc brokers/workload.cc
          swarm/audit.cc swarm/backup_scenes.cc
          swarm/chaos.cc swarm/client.cc swarm/fault_scenes.cc swarm/features.cc swarm/fork_scenes.cc
          swarm/health_oracle.cc swarm/health_scenes.cc swarm/copy_oracle.cc swarm/failback.cc swarm/reader.cc swarm/teams.cc
          swarm/links.cc swarm/queues.cc swarm/source.cc swarm/store_scenes.cc
          swarm/ledger.cc swarm/operations.cc swarm/retry_queue.cc swarm/run.cc swarm/sink_scenes.cc swarm/traffic.cc
          swarm/world.cc swarm/rule_client.cc swarm/half_broken_scenes.cc swarm/majority_scenes.cc swarm/power_scenes.cc swarm/scratch_topic.cc
          swarm/key_order_oracle.cc swarm/ordered_queue.cc swarm/streams_application.cc
  PUBLIC chronik_balancer chronik_datacenters chronik_validators chronik_links chronik_queues chronik_restore chronik_undelete
         chronik_streams chronik_simulation chronik_broker chronik_health chronik_cluster chronik_log chronik_replica chronik_raft chronik_base)
chronik_unit(brokers/datacenters.cc brokers/disaster.cc brokers/workload.cc swarm/copy_oracle.cc swarm/failback.cc swarm/reader.cc swarm/teams.cc
          swarm/links.cc swarm/queues.cc swarm/source.cc
  swarm/retry_queue.cc)
chronik_unit(swarm/key_order_oracle.cc swarm/ordered_queue.cc swarm/streams_application.cc)
chronik_unit(swarm/chaos.cc swarm/fault_scenes.cc swarm/fork_scenes.cc swarm/health_scenes.cc swarm/run.cc swarm/sink_scenes.cc
  swarm/backup_scenes.cc swarm/store_scenes.cc swarm/half_broken_scenes.cc swarm/power_scenes.cc swarm/scratch_topic.cc)
chronik_executable(chronik-sim SOURCES sim_main.cc LIBS chronik_simulated_cluster gflags)
if(CHRONIK_TESTS)
  chronik_test(simulation_test SOURCES simulation_test.cc LIBS chronik_simulated_cluster TIMEOUT 600)
  chronik_test(availability_test SOURCES brokers/availability_test.cc LIBS chronik_simulated_cluster chronik_config
    TIMEOUT 600)
  chronik_long_test(availability_test)
  chronik_test(catch_up_test SOURCES brokers/catch_up_test.cc LIBS chronik_simulated_cluster TIMEOUT 600)
  if(TARGET api_test)  # runs a broker on a virtual clock, too
    chronik_long_test(api_test)
  endif()
  # Under a sanitizer a seed costs ten times as much.
  set(seeds 60)
  set(long_seeds 300)
  if(CHRONIK_SANITIZE)
    set(seeds 20)
    set(long_seeds 40)
  endif()
  math(EXPR timeout "600 * ${CHRONIK_SLOWDOWN}")
  math(EXPR broker_seeds "${long_seeds} / 2")
  add_test(NAME simulation_campaign COMMAND chronik-sim --seeds 1..${seeds} --jobs 1)
  add_test(NAME simulation_brokers COMMAND chronik-sim --cluster --seeds 1..${seeds} --jobs 1)
  set_tests_properties(simulation_campaign simulation_brokers PROPERTIES TIMEOUT ${timeout} LABELS simulation)
  add_test(NAME simulation_campaign_long CONFIGURATIONS long COMMAND chronik-sim --seeds 1..${long_seeds} --jobs 2)
  add_test(NAME simulation_brokers_long CONFIGURATIONS long
    COMMAND chronik-sim --cluster --seeds 1..${broker_seeds} --jobs 2)
  set_tests_properties(simulation_campaign_long simulation_brokers_long PROPERTIES TIMEOUT 3600 LABELS long PROCESSORS 2)
  math(EXPR datacenter_seeds "${seeds} / 4")
  add_test(NAME simulation_swarm COMMAND chronik-sim --swarm --seeds 1..${datacenter_seeds} --jobs 1)
  add_test(NAME simulation_move_crashes COMMAND chronik-sim --swarm --features move-crashes,compaction,transactions --seeds 1..3 --jobs 1)
  add_test(NAME simulation_rules COMMAND chronik-sim --swarm --features rules,crashes,network,transactions --seeds 1..3 --jobs 1)
  set_tests_properties(simulation_swarm simulation_rules simulation_move_crashes PROPERTIES TIMEOUT ${timeout} LABELS simulation)
  add_test(NAME simulation_swarm_long CONFIGURATIONS long COMMAND chronik-sim --swarm --seeds 1..${long_seeds} --jobs 2)
  set_tests_properties(simulation_swarm_long PROPERTIES TIMEOUT 3600 LABELS long PROCESSORS 2)
  foreach(mode async sync)
    add_test(NAME simulation_${mode} COMMAND chronik-sim --datacenters ${mode} --seeds 1..${datacenter_seeds} --jobs 1)
    set_tests_properties(simulation_${mode} PROPERTIES TIMEOUT ${timeout} LABELS simulation)
    add_test(NAME simulation_${mode}_long CONFIGURATIONS long
      COMMAND chronik-sim --datacenters ${mode} --seeds 1..${broker_seeds} --jobs 2)
    set_tests_properties(simulation_${mode}_long PROPERTIES TIMEOUT 3600 LABELS long PROCESSORS 2)
  endforeach()
  add_test(NAME simulation_same_hash COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/same_hash_test.py)
  set_tests_properties(simulation_same_hash PROPERTIES TIMEOUT 600 LABELS simulation PROCESSORS 2 SKIP_RETURN_CODE 77)
endif()

# The same with known bugs built in (cmake/Mutants.cmake). The simulator has no Kafka API.
if(NOT CHRONIK_TESTS OR CHRONIK_SANITIZE)
  return()
endif()
set(mutated ${CHRONIK_MUTATED_SOURCES})
list(FILTER mutated EXCLUDE REGEX "/kernel/api/[^/]+$")
add_library(chronik_mutants OBJECT mutants.cc ${mutated})
_chronik_root(chronik_mutants)
chronik_precompile(chronik_mutants product)
target_compile_definitions(chronik_mutants PRIVATE CHRONIK_MUTATIONS)
target_link_libraries(chronik_mutants PUBLIC chronik_simulated_cluster)
chronik_test(mutation_test SOURCES mutation_test.cc LIBS chronik_mutants TIMEOUT 1800)
chronik_long_test(mutation_test PROCESSORS 2)
