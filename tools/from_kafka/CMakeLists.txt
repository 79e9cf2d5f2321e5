# Translates the settings of an Apache Kafka broker, for chronik-launch and `chronikctl config from-kafka`.
chronik_library(chronik_from_kafka
  SOURCES cluster_step.cc directory_step.cc draft.cc image_step.cc jaas.cc kafka_settings.cc key_step.cc listener_step.cc
          meeting.cc sasl_step.cc source.cc storage_format.cc tls_step.cc translation.cc ways_in_step.cc whole_cluster.cc
  PUBLIC chronik_config chronik_program_schema
  PRIVATE chronik_properties chronik_security chronik_sdk)
chronik_test(from_kafka_test SOURCES logins_test.cc meeting_test.cc translation_test.cc whole_cluster_test.cc
  LIBS chronik_from_kafka chronik_security)
