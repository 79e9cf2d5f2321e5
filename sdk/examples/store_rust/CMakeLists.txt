# A durable log store in Rust, without a crate (README.md). Debian's rustc is too old for it; where there is none, its tests say
# that they are skipped.
find_program(CHRONIK_RUSTC rustc HINTS $ENV{HOME}/.cargo/bin)
if(CHRONIK_RUSTC AND NOT CHRONIK_RUSTC_FITS)
  execute_process(COMMAND ${CHRONIK_RUSTC} --version OUTPUT_VARIABLE version ERROR_QUIET)
  string(REGEX MATCH "[0-9]+\\.[0-9]+" version "${version}")
  if(version VERSION_GREATER_EQUAL 1.100)
    set(CHRONIK_RUSTC_FITS ON CACHE INTERNAL "rustc is at least 1.100")
  endif()
endif()

# Code of Rust is not instrumented, so the sanitizers would misread what it does.
if(NOT CHRONIK_RUSTC_FITS OR CHRONIK_SANITIZE)
  message(STATUS "store_rust: skipped, it needs rustc 1.100 or later and a build without sanitizers")
  if(CHRONIK_TESTS)
    add_test(NAME store_rust_conformance COMMAND ${CMAKE_COMMAND} -E echo
      "skipped: store_rust needs rustc 1.100 or later and a build without sanitizers: a store in Rust is NOT tested")
    set_tests_properties(store_rust_conformance PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped" LABELS conformance)
  endif()
  return()
endif()

set(library ${CHRONIK_EXAMPLE_DIR}/store_rust.so)
set(sources lib.rs commit.rs ffi.rs journal.rs log.rs store.rs)
list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
add_custom_command(OUTPUT ${library} DEPENDS ${sources} VERBATIM
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CHRONIK_EXAMPLE_DIR}
  COMMAND ${CHRONIK_RUSTC} --edition 2024 --crate-type cdylib --crate-name store_rust -C opt-level=2 -D warnings
    -o ${library} ${CMAKE_CURRENT_SOURCE_DIR}/lib.rs)
add_custom_target(store_rust ALL DEPENDS ${library})
if(CHRONIK_TESTS)
  add_test(NAME store_rust_exports COMMAND ${CMAKE_COMMAND} -DPLUGIN=${library}
    -P ${PROJECT_SOURCE_DIR}/sdk/cmake/check_exports.cmake)
  # A small journal, so that it is rewritten often.
  add_test(NAME store_rust_conformance COMMAND chronik-log-store-conformance --plugin ${library}
    --option compact_bytes=256KiB --option max_inflight_bytes=1MiB)
  set_tests_properties(store_rust_conformance PROPERTIES TIMEOUT ${CHRONIK_CONFORMANCE_TIMEOUT} LABELS conformance)
endif()
