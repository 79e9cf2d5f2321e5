# A project of its own, which needs only the installed SDK, GCC 16 and Debian's libraries. README.md has the commands.
cmake_minimum_required(VERSION 4.4)
project(validator_schema VERSION 1.0.0 LANGUAGES C CXX)

find_package(chronik-sdk 1.4 REQUIRED)
include(libraries.cmake)

chronik_add_plugin(validator_schema apicurio_ids.cc argument.cc avro_schema.cc avro_types.cc batch_check.cc
  cache_entry.cc frame.cc json_documents.cc json_drafts.cc json_node.cc json_schema.cc pattern.cc pattern_syntax.cc
  plugin.cc protobuf_editions.cc protobuf_files.cc protobuf_imports.cc protobuf_schema.cc protobuf_selector.cc
  references.cc registry.cc registry_cache.cc registry_client.cc registry_connection.cc schema_store.cc schema_table.cc
  schemas_file.cc walk.cc)
target_compile_options(validator_schema PRIVATE -Wall -Wextra)
target_link_libraries(validator_schema PRIVATE ${schema_libraries})
install(TARGETS validator_schema LIBRARY DESTINATION lib/chronik/plugins)
install(FILES README.md DESTINATION share/doc/chronik-validator-schema)
