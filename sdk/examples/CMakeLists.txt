# Stores that are not written in C++: the contract is the headers, not our wrappers. store_c is plain C11, store_rust is Rust
# without a crate; both are durable, pass the conformance suite, and run chronikd's own tests (tests/sdk). The SDK's package
# has their sources.
add_subdirectory(store_c)
add_subdirectory(store_rust)

# An authenticator and an authorizer in C++.
add_subdirectory(auth_file)

# The store in C as it was built for 1.0 (tests/fixtures/frozen). It is not instrumented, so not under ThreadSanitizer.
if(CHRONIK_TESTS AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT CHRONIK_SANITIZE STREQUAL "thread")
  add_test(NAME frozen_1_0_conformance COMMAND chronik-log-store-conformance
    --plugin ${PROJECT_SOURCE_DIR}/tests/fixtures/frozen/1_0/store_c.so --option compact_bytes=256KiB)
  set_tests_properties(frozen_1_0_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS "abi;conformance")
endif()
