# chronikctl: the operator's tool. Admin commands over the broker's socket (libcurl), topics and messages over Kafka's protocol
# (librdkafka), logs offline through the store's plugin. docs/chronikctl.md is generated from its command line.
find_package(PkgConfig REQUIRED)
find_package(CLI11 REQUIRED)
find_package(CURL REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(jsoncpp REQUIRED)
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
set(apply_sources apply/acls.cc apply/apply.cc apply/declared_configs.cc apply/entry.cc apply/plan.cc apply/quotas.cc
                  apply/topics.cc apply/users.cc)
set(owner_sources apply/brokers.cc apply/cluster_file.cc apply/faults.cc apply/owner_store.cc apply/ownership.cc
                  apply/principal_use.cc apply/topic_use.cc)
set(task_sources config_commands.cc configs.cc offset_deletion.cc transaction_commands.cc transactions.cc)
chronik_executable(chronikctl
  SOURCES acl.cc admin_client.cc bytes_text.cc cluster.cc commands.cc data_commands.cc
          group.cc group_client.cc kafka.cc kafka_cluster.cc kafka_request.cc log.cc log_entry.cc log_salvage.cc
          record_client.cc log_comparison.cc loss.cc message_json.cc
          main.cc maintenance.cc manual.cc membership.cc messages.cc offline_store.cc output.cc placement.cc plugin.cc position.cc profile.cc quota.cc
          recover.cc rejoin_loss.cc support.cc store.cc topic.cc topic_config.cc topic_data.cc upgrade.cc user.cc where.cc
          ${apply_sources} ${task_sources} ${CHRONIK_FEATURE_COMMANDS}
  LIBS chronik_client chronik_identity chronik_setup chronik_server chronik_stores chronik_protocol chronik_replica chronik_metadata chronik_records chronik_groups chronik_entries chronik_security chronik_sdk chronik_version OpenSSL::Crypto PkgConfig::RDKAFKA CURL::libcurl jsoncpp_lib CLI11::CLI11 unistring
  INSTALL broker)
target_sources(chronikctl PRIVATE from_kafka.cc node_listing.cc)
target_sources(chronikctl PRIVATE examples.cc group_report.cc help.cc lag.cc omissions.cc)
set(address_sources cluster_check.cc connection_guard.cc destination.cc listener_probe.cc)
set(setup_sources setup/added_node.cc setup/authority.cc setup/cluster_folder.cc setup/init.cc setup/installer.cc
                  setup/private_files.cc)
target_sources(chronikctl PRIVATE ${address_sources} ${setup_sources})
chronik_unit(${address_sources} ${setup_sources})
target_link_libraries(chronikctl PRIVATE chronik_from_kafka chronik_program_schema)
set(message_sources delivery_ledger.cc input_lines.cc json_lines.cc line_reader.cc message_commands.cc produce.cc
                    read_progress.cc record_format.cc record_printer.cc)
target_sources(chronikctl PRIVATE ${message_sources} quantities.cc)
chronik_unit(${message_sources} messages.cc)
add_subdirectory(schemas)
target_link_libraries(chronikctl PRIVATE chronik_record_decoder)
foreach(feature IN LISTS CHRONIK_FEATURES)
  target_link_libraries(chronikctl PRIVATE $<TARGET_NAME_IF_EXISTS:chronik_${feature}_pure>)
  add_subdirectory(${PROJECT_SOURCE_DIR}/features/${feature}/ctl ${feature})
  list(TRANSFORM feature_sources PREPEND ${PROJECT_SOURCE_DIR}/features/${feature}/ctl/)
  target_sources(chronikctl PRIVATE ${feature_sources})
  chronik_unit(${feature_sources})
endforeach()
chronik_unit(message_json.cc quantities.cc record_client.cc store.cc)
chronik_unit(${apply_sources} ${task_sources})
target_sources(chronikctl PRIVATE ${owner_sources})
chronik_unit(${owner_sources})
target_sources(chronikctl PRIVATE deletion_guards.cc passwords.cc revocations.cc)
chronik_unit(deletion_guards.cc passwords.cc revocations.cc)
set(recovery_sources recovery/command.cc recovery/plan.cc recovery/surveyor.cc)
target_sources(chronikctl PRIVATE ${recovery_sources})
chronik_unit(${recovery_sources})
chronik_alone(from_kafka.cc manual.cc recover.cc rejoin_loss.cc)
target_compile_options(chronikctl PRIVATE $<${CHRONIK_CLANG}:-Wno-gnu-statement-expression>)  # macros of librdkafka
chronik_test(ctl_unit_test SOURCES bytes_text_test.cc bytes_text.cc log_comparison_test.cc log_comparison.cc
  recovery/plan_test.cc recovery/plan.cc
  LIBS chronik_security jsoncpp_lib)
