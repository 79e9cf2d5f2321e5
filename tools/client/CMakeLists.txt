# The Kafka client of chronikctl and chronik-load: connections, TLS, SASL and their settings.
find_package(CURL REQUIRED)
find_package(OpenSSL 3 REQUIRED)
chronik_library(chronik_client
  SOURCES client_config.cc kafka_connection.cc kafka_login.cc properties.cc scram_client.cc
  PUBLIC chronik_config chronik_protocol chronik_security chronik_sdk CURL::libcurl OpenSSL::SSL)
chronik_test(client_unit_test SOURCES scram_client_test.cc scram_client.cc LIBS chronik_security)
