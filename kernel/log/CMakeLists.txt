# The kernel's typed view of a log store plugin, and the shard's cache of the newest entries.
chronik_library(chronik_log
  SOURCES gap.cc abi_error.cc log_store.cc slice.cc tail_cache.cc
  PUBLIC chronik_base)

if(CHRONIK_TESTS)
  # A store to order for the tests of the folders above.
  chronik_library(chronik_test_log_store SOURCES test_log_store.cc PUBLIC chronik_log)
endif()
chronik_test(log_test SOURCES cluster_version_test.cc log_test.cc rewrite_test.cc LIBS chronik_log)
