# Loads plugins through Boost.DLL, checks them, and lends them the host's services; the registry of metrics.
find_package(OpenSSL 3 REQUIRED)
chronik_library(chronik_host
  SOURCES contract_discovery.cc contract_log_store.cc contract_metrics_exporter.cc contract_monitor.cc contract_parts.cc
          contract_snapshot_sink.cc contract_transport.cc drafts.cc metrics.cc plugin_descriptor.cc plugin_tables.cc plugin_elf.cc plugin_instance.cc plugin_loader.cc plugin_path.cc plugin_services.cc
          sha256.cc tasks.cc contract_authenticator.cc contract_authorizer.cc
  PUBLIC chronik_base Threads::Threads
  PRIVATE Boost::boost OpenSSL::Crypto dl)
chronik_unit(contract_metrics_exporter.cc contract_snapshot_sink.cc plugin_descriptor.cc)
chronik_alone(plugin_elf.cc)  # names of one another

if(CHRONIK_TESTS)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/fixtures/plugins ${PROJECT_BINARY_DIR}/tests/fixtures/plugins)
  chronik_test(host_test
    SOURCES contract_discovery_test.cc contract_log_store_test.cc contract_metrics_exporter_test.cc contract_snapshot_sink_test.cc
            contract_transport_test.cc metrics_test.cc minor_versions_test.cc plugin_instance_test.cc plugin_loader_test.cc plugin_path_test.cc plugin_services_test.cc
            sha256_test.cc tasks_test.cc contract_authenticator_test.cc contract_authorizer_test.cc
    LIBS chronik_host)
  chronik_alone(metrics_test.cc)
  add_dependencies(host_test fixture_plugins)

  # The loader as it would be in the next minor version of the interfaces.
  chronik_test(host_next_minor_test
    SOURCES minor_versions_test.cc drafts.cc plugin_descriptor.cc plugin_elf.cc plugin_loader.cc plugin_path.cc plugin_tables.cc sha256.cc
    LIBS chronik_base Boost::boost OpenSSL::Crypto dl)
  get_property(next_minor GLOBAL PROPERTY chronik_next_minor)
  target_include_directories(host_next_minor_test BEFORE PRIVATE ${next_minor})
  target_compile_definitions(host_next_minor_test PRIVATE CHRONIK_NEXT_MINOR)
  add_dependencies(host_next_minor_test fixture_plugins)
endif()
