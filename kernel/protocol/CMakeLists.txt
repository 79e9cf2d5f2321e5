# L1: the Kafka wire format - schemata, the generator that makes codecs of them, primitives, headers, error codes.
file(GLOB schemata CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemata/*.json)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
set(python ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 ${CHRONIK_PYTHON})
list(TRANSFORM schemata REPLACE "^.*/(.*)\\.json$" "\\1" OUTPUT_VARIABLE apis)

set(codecs)
foreach(api IN LISTS apis)
  set(schema ${CMAKE_CURRENT_SOURCE_DIR}/schemata/${api}.json)
  add_custom_command(
    OUTPUT ${generated}/${api}.h ${generated}/${api}.cc
    COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py ${schema} ${generated}
    DEPENDS ${schema} generate.py cpp.py schema.py
    COMMENT "Kafka codec: ${api}" VERBATIM)
  list(APPEND codecs ${generated}/${api}.h ${generated}/${api}.cc)
endforeach()
set(index ${generated}/api_keys.h ${generated}/all_messages.h ${generated}/random_messages.h)
add_custom_command(
  OUTPUT ${index} ${generated}/random_messages.cc
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/generate_index.py ${generated} ${schemata}
  DEPENDS ${schemata} generate_index.py cpp.py schema.py
  COMMENT "Kafka codec: index" VERBATIM)

chronik_library(chronik_protocol
  SOURCES errors.cc header.cc reader.cc writer.cc ${codecs} ${index}
  PUBLIC chronik_base)
chronik_hot_unit(header.cc reader.cc writer.cc ${generated}/fetch.cc ${generated}/produce.cc)

# For tests only: random values for every message.
chronik_library(chronik_protocol_random
  SOURCES ${generated}/random_messages.cc
  PUBLIC chronik_protocol)
set_target_properties(chronik_protocol_random PROPERTIES EXCLUDE_FROM_ALL ON)
chronik_test(protocol_primitives_test SOURCES primitives_test.cc LIBS chronik_protocol)
chronik_test(protocol_golden_test SOURCES golden_test.cc LIBS chronik_protocol)
chronik_test(protocol_messages_test SOURCES messages_test.cc LIBS chronik_protocol_random)
chronik_fuzzer(protocol_fuzz SOURCES protocol_fuzz.cc LIBS chronik_protocol
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_corpus)

chronik_executable(protocol_make_corpus SOURCES make_corpus.cc LIBS chronik_protocol_random)
set_target_properties(protocol_make_corpus PROPERTIES EXCLUDE_FROM_ALL ON)

if(CHRONIK_TESTS)
  # Needs the kafka-clients jar that tests/peers/fetch_kafka_clients.sh fetches; skipped where there is none.
  add_test(NAME protocol_against_kafka COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/check_against_kafka.py)
  set_tests_properties(protocol_against_kafka PROPERTIES SKIP_RETURN_CODE 77)
endif()
