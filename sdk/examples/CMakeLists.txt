# Stores that are not written in C++: the contract is the headers, not our wrappers. store_c is plain C11, store_rust is Rust
# without a crate; both are durable, pass the conformance suite, and run chronikd's own tests (tests/sdk). The SDK's package
# has their sources.
add_subdirectory(store_c)
add_subdirectory(store_rust)

# An authenticator and an authorizer in C++.
add_subdirectory(auth_file)

add_subdirectory(validator_header)

# The examples as they were built for each release (tests/fixtures/frozen). They are not instrumented, so not under ThreadSanitizer.
if(CHRONIK_TESTS AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT CHRONIK_SANITIZE STREQUAL "thread")
  function(_frozen_conformance name kit plugin)
    add_test(NAME frozen_${name}_conformance
      COMMAND chronik-${kit}-conformance --plugin ${PROJECT_SOURCE_DIR}/tests/fixtures/frozen/${plugin}.so ${ARGN})
    set_tests_properties(frozen_${name}_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS "abi;conformance")
  endfunction()
  _frozen_conformance(1_0 log-store 1_0/store_c --option compact_bytes=256KiB)
  set(files ${CMAKE_CURRENT_SOURCE_DIR}/auth_file/test)
  foreach(abi IN ITEMS 1_1 1_2 1_3 1_4)
    _frozen_conformance(${abi} log-store ${abi}/store_c --option compact_bytes=256KiB)
    _frozen_conformance(${abi}_authenticator authenticator ${abi}/auth_file
      --option password_file=${files}/passwords.txt --user alice --password not-a-real-password)
    _frozen_conformance(${abi}_authorizer authorizer ${abi}/auth_file
      --option rules_file=${files}/rules.txt --principal User:alice --readable-topic orders)
  endforeach()
  foreach(abi IN ITEMS 1_3 1_4)
    _frozen_conformance(${abi}_validator validator ${abi}/validator_header --argument trace-id)
  endforeach()
endif()
