# A record validator in C11.
chronik_plugin(validator_header SOURCES plugin.c DIR ${CHRONIK_EXAMPLE_DIR})
install(FILES plugin.c DESTINATION share/chronik-sdk/examples/validator_header COMPONENT sdk)
if(CHRONIK_TESTS)
  chronik_auth_conformance(validator validator_header --argument trace-id)
endif()
