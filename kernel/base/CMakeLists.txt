# L0: what everything stands on - ids, results, bytes, checksums, clock. Depends on interfaces/chronik/abi.h only.
find_package(PkgConfig REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
chronik_library(chronik_base
  SOURCES block_pool.cc bytes.cc crc32c.cc file_bytes.cc ids.cc invariant.cc log.cc logger_levels.cc
          printable.cc record_wire.cc regular_expression.cc result.cc utc_time.cc wire.cc
  PUBLIC chronik_interfaces
  PRIVATE isal PkgConfig::RE2 unistring)
chronik_test(base_test SOURCES async_test.cc base_test.cc block_pool_test.cc logger_levels_test.cc printable_test.cc scan_test.cc
  shell_word_test.cc utc_time_test.cc LIBS chronik_base)

set(commit ${CMAKE_CURRENT_BINARY_DIR}/generated/commit.cc)
add_custom_target(chronik_commit BYPRODUCTS ${commit} COMMENT "Reading the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit} -P ${PROJECT_SOURCE_DIR}/cmake/WriteCommit.cmake)
chronik_library(chronik_version SOURCES ${commit})
add_dependencies(chronik_version chronik_commit)
