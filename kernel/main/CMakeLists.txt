# chronikd: the composition root, the only place that names concrete things.
find_package(glog REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(OpenSSL REQUIRED)
# From the command line to a checked configuration with its plugins; chronikctl reads logs with it.
chronik_library(chronik_setup SOURCES kafka_directory.cc machine.cc plugin_runner.cc resources.cc setup.cc topic_config_service.cc
  PUBLIC chronik_host chronik_config PRIVATE chronik_metadata chronik_security)
# identity.json and owner.json, which chronikctl uses too.
chronik_library(chronik_identity SOURCES file_id.cc identity.cc migration.cc missing_mount.cc old_copy.cc sealed_json.cc
  store_owner.cc
  PUBLIC chronik_base PRIVATE jsoncpp_lib)
chronik_executable(chronikd
  SOURCES apply_file.cc check_files.cc check_plugins.cc client_security.cc credential_files.cc data_directory.cc first_user.cc
          glog_sink.cc heartbeat.cc
          host_lookup.cc main.cc named_listeners.cc node.cc node_archive.cc node_clients.cc node_cluster.cc node_discovery.cc node_health.cc
          node_status.cc other_store.cc path_guard.cc process_metrics.cc remote_admin.cc rights_guard.cc scratch_directory.cc
          service_notifier.cc topics_at_start.cc users_file.cc
  LIBS chronik_identity chronik_setup chronik_admin chronik_server chronik_api chronik_auth chronik_broker chronik_log
       chronik_features chronik_sdk chronik_version glog::glog jsoncpp_lib OpenSSL::SSL
  INSTALL broker)
add_dependencies(broker chronikd)
# plugins.checks = "auto" means full there.
if(CMAKE_BUILD_TYPE STREQUAL "Debug" OR CHRONIK_SANITIZE)
  target_compile_definitions(chronikd PRIVATE CHRONIK_DEBUG_BUILD)
endif()

chronik_test(glog_sink_test SOURCES glog_sink_test.cc glog_sink.cc LIBS chronik_base chronik_config glog::glog jsoncpp_lib)
chronik_test(resources_test SOURCES machine_test.cc resources_test.cc LIBS chronik_setup)
chronik_test(main_test SOURCES heartbeat_test.cc heartbeat.cc identity_test.cc missing_mount_test.cc
  LIBS chronik_identity jsoncpp_lib)
