# The Kafka client that the SDK installs as source; see README.md. The lists must be closed under #include, which
# tests/sdk/bundled.sh shows.
if(NOT TARGET chronik_protocol)
  return()
endif()

# Each has a header and a source.
set(modules
  kernel/base/block_pool kernel/base/bytes kernel/base/ids kernel/base/invariant kernel/base/printable kernel/base/result
  kernel/config/nearest kernel/config/text kernel/security/crypto
  kernel/protocol/errors kernel/protocol/header kernel/protocol/reader kernel/protocol/writer
  tools/client/aws_credentials tools/client/client_config tools/client/kafka_connection tools/client/kafka_login
  tools/client/msk_token tools/client/oauth_settings tools/client/properties tools/client/scram_client
  tools/client/token_cache tools/client/token_endpoint tools/client/token_request tools/client/token_source)
set(headers kernel/base/ascii.h kernel/base/endian.h kernel/base/utf8.h sdk/kafka/client.h sdk/kafka/messages.h tools/client/failure.h)
set(codecs api_versions describe_acls describe_configs describe_share_group_offsets fetch list_groups list_offsets metadata
  offset_fetch sasl_authenticate sasl_handshake)

set(root share/chronik-sdk/kafka)
set(generated ${PROJECT_BINARY_DIR}/kernel/protocol/generated)
set(sources)
foreach(module IN LISTS modules)
  cmake_path(GET module PARENT_PATH folder)
  list(APPEND sources ${PROJECT_SOURCE_DIR}/${module}.cc)
  list(APPEND headers ${module}.h)
  install(FILES ${PROJECT_SOURCE_DIR}/${module}.cc DESTINATION ${root}/${folder} COMPONENT sdk)
endforeach()
foreach(header IN LISTS headers)
  cmake_path(GET header PARENT_PATH folder)
  install(FILES ${PROJECT_SOURCE_DIR}/${header} DESTINATION ${root}/${folder} COMPONENT sdk)
endforeach()
foreach(codec IN LISTS codecs)
  list(APPEND sources ${generated}/${codec}.cc)
  set_source_files_properties(${generated}/${codec}.cc PROPERTIES GENERATED ON)
  install(FILES ${generated}/${codec}.h ${generated}/${codec}.cc DESTINATION ${root}/kernel/protocol/generated COMPONENT sdk)
endforeach()
install(FILES ${generated}/api_keys.h DESTINATION ${root}/kernel/protocol/generated COMPONENT sdk)
install(FILES README.md DESTINATION ${root} COMPONENT sdk)
install(FILES ChronikKafka.cmake DESTINATION lib/cmake/chronik-sdk COMPONENT sdk)

include(ChronikKafka.cmake)
chronik_library(chronik_sdk_kafka SOURCES ${sources})
_chronik_link_kafka_client(chronik_sdk_kafka)
add_dependencies(chronik_sdk_kafka chronik_protocol)  # which generates the codecs
set(data_path kernel/base/block_pool.cc kernel/base/bytes.cc kernel/protocol/reader.cc tools/client/kafka_connection.cc)
list(TRANSFORM data_path PREPEND ${PROJECT_SOURCE_DIR}/)
chronik_hot_unit(${data_path} ${generated}/fetch.cc)
