# The Kafka client of chronikctl and chronik-load: connections, TLS, SASL and their settings.
find_package(CURL REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(OpenSSL 3 REQUIRED)
chronik_library(chronik_client
  SOURCES client_config.cc kafka_connection.cc kafka_login.cc oauth_settings.cc properties.cc scram_client.cc
          token_source.cc
  PUBLIC chronik_config chronik_protocol chronik_security chronik_sdk CURL::libcurl OpenSSL::SSL
  PRIVATE jsoncpp_lib)
chronik_alone(properties.cc)  # chronik-launch reads properties, and is no client
chronik_test(client_unit_test SOURCES scram_client_test.cc scram_client.cc LIBS chronik_security)
