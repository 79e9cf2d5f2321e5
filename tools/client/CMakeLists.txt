# The Kafka client of chronikctl and chronik-load: connections, TLS, SASL and their settings.
find_package(CURL REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(OpenSSL 3 REQUIRED)
# A library of its own, because chronik-launch reads properties and is no client.
chronik_library(chronik_properties SOURCES properties.cc PUBLIC chronik_config PRIVATE unistring)
chronik_library(chronik_client
  SOURCES aws_credentials.cc client_config.cc kafka_connection.cc kafka_login.cc msk_token.cc oauth_settings.cc
          scram_client.cc token_cache.cc token_endpoint.cc token_request.cc token_source.cc
  PUBLIC chronik_config chronik_properties chronik_protocol chronik_security chronik_sdk CURL::libcurl OpenSSL::SSL
  PRIVATE jsoncpp_lib)
chronik_test(client_unit_test SOURCES msk_token_test.cc properties_test.cc scram_client_test.cc token_cache_test.cc
  LIBS chronik_client)
chronik_fuzzer(login_fuzz SOURCES login_fuzz.cc LIBS chronik_client CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
