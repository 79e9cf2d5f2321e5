# L1: the option registry - parse, check, explain; the only reader of configuration files, the environment and flags.
find_package(jsoncpp REQUIRED)
find_package(gflags REQUIRED)
chronik_library(chronik_config
  SOURCES config.cc cross_check.cc datacenter_options.cc document.cc environment.cc explain.cc flags.cc host_port.cc
          hazards.cc ways_in.cc json_document.cc kafka_names.cc kernel_options.cc
          listeners.cc loader.cc manual.cc security_options.cc nearest.cc node_value.cc option.cc peers.cc schema.cc settings.cc source.cc text.cc toml_document.cc value_text.cc
          scope.cc security_checks.cc store_options.cc warnings.cc plugin_kind.cc kernel_plugins.cc archive_options.cc balancer_options.cc
          default_options.cc initial_topics.cc kafka_values.cc keyless_settings.cc
  PUBLIC chronik_base chronik_metadata
  PRIVATE chronik_sdk jsoncpp_lib gflags)
# The tools' Kafka client uses these two, and needs no gflags.
chronik_unit(nearest.cc text.cc)
chronik_alone(toml_document.cc)
chronik_test(config_test
  SOURCES document_test.cc explain_test.cc flags_test.cc hazards_test.cc loader_test.cc option_test.cc
          schema_test.cc security_options_test.cc settings_test.cc source_test.cc spellings_test.cc
  LIBS chronik_config)
chronik_alone(loader_test.cc spellings_test.cc)
chronik_fuzzer(config_fuzz SOURCES config_fuzz.cc LIBS chronik_program_schema CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
