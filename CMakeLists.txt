# chronik: options, warnings, and the folders in layer order; nothing else. Helpers are in cmake/Chronik.cmake.
cmake_minimum_required(VERSION 3.25)
project(chronik VERSION 0.3.0 LANGUAGES C CXX)

option(CHRONIK_TESTS "Build the tests" ON)
option(CHRONIK_WERROR "Treat compiler warnings as errors, as CI does" OFF)
option(CHRONIK_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
set(CHRONIK_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")
set(CHRONIK_UNITY_SIZE 1 CACHE STRING "How many sources are compiled as one")
set(CHRONIK_ONLY "" CACHE STRING "Build these folders only, e.g. \"kernel/base;kernel/raft\" (empty: all)")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(Chronik)

chronik_folders(
  interfaces
  sdk
  kernel/base kernel/config kernel/records kernel/protocol kernel/raft kernel/metadata
  kernel/share kernel/groups
  kernel/txn kernel/security
  kernel/archive kernel/model kernel/health kernel/planner kernel/membership kernel/link
  kernel/host kernel/log kernel/stores kernel/sink kernel/replica kernel/cluster kernel/restore
  kernel/partition kernel/controller kernel/queues kernel/linking
  kernel/coordinator kernel/broker kernel/api kernel/server kernel/auth
  kernel/admin kernel/main
  plugins/log_memory plugins/log_wal plugins/metrics_prometheus plugins/transport_tcp
  plugins/transport_thrift plugins/transport_common
  plugins/discovery_dns plugins/discovery_static plugins/registry plugins/discovery_etcd plugins/discovery_consul
  plugins/snapshot_local plugins/snapshot_s3
  sdk/conformance sdk/examples
  tools plugins/link_kafka tests)

# plugins/log_rocksdb is a project of its own. This target is never built; it tells clang-tidy and editors the flags.
if(TARGET chronik_sdk)
  file(GLOB rocksdb_sources plugins/log_rocksdb/*.cc)
  add_library(log_rocksdb_sources OBJECT EXCLUDE_FROM_ALL ${rocksdb_sources})
  target_link_libraries(log_rocksdb_sources PRIVATE chronik_sdk)
endif()
