# chronik: options, warnings, and the folders in layer order; nothing else. Helpers are in cmake/Chronik.cmake.
cmake_minimum_required(VERSION 4.4)
include(cmake/Compiler.cmake)
project(chronik VERSION 0.6.0 LANGUAGES C CXX)
chronik_require_libstdcxx(16)

option(CHRONIK_TESTS "Build the tests" ON)
option(CHRONIK_EXTRAS "Build the tools, the examples and the plugins that are not a default" ON)
option(CHRONIK_FULL_OPTIMIZATION "Compile the whole product with -O2 and line tables, as for production" ON)
option(CHRONIK_WERROR "Treat compiler warnings as errors, as CI does" OFF)
option(CHRONIK_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
set(CHRONIK_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")
set(CHRONIK_UNITY_SIZE 1 CACHE STRING "How many sources are compiled as one")
set(CHRONIK_ONLY "" CACHE STRING "Build these folders only, e.g. \"kernel/base;kernel/raft\" (empty: all)")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(Chronik)
include(PluginLinks)

chronik_folders(
  interfaces
  sdk
  kernel/base kernel/config kernel/records kernel/protocol kernel/raft kernel/metadata
  kernel/groups kernel/txn kernel/security
  kernel/archive kernel/model kernel/health kernel/planner kernel/membership kernel/partition/entries
  kernel/host kernel/log kernel/stores kernel/archive/sink kernel/replica kernel/cluster
  kernel/partition kernel/controller
  kernel/coordinator kernel/broker kernel/api kernel/server kernel/security/auth
  kernel/admin kernel/main
  plugins/log_wal plugins/metrics_prometheus plugins/transport_tcp plugins/transport_common plugins/discovery_static
  features)
if(NOT CHRONIK_EXTRAS)
  include(BrokerOnly)
  return()
endif()
chronik_folders(
  plugins/log_memory plugins/transport_thrift
  plugins/discovery_dns plugins/registry plugins/discovery_etcd plugins/discovery_consul
  plugins/snapshot_local plugins/sink_common plugins/snapshot_s3 plugins/snapshot_azure plugins/telemetry_otlp
  plugins/policy_rules plugins/validator_schema/test
  sdk/conformance sdk/examples sdk/kafka
  tools plugins/link_kafka tests)

# plugins/log_rocksdb is a project of its own. This copy is not installed: tests/compat opens the releases' data with it, and
# clang-tidy and editors learn the flags from it.
find_library(CHRONIK_ROCKSDB rocksdb)
if(TARGET chronikd AND CHRONIK_ROCKSDB)
  file(GLOB rocksdb_sources CONFIGURE_DEPENDS plugins/log_rocksdb/*.cc)
  chronik_plugin(log_rocksdb SOURCES ${rocksdb_sources} LIBS ${CHRONIK_ROCKSDB} DIR ${CMAKE_BINARY_DIR}/lib/chronik/optional)
  target_link_options(log_rocksdb PRIVATE -Wl,-z,nodelete)
  target_compile_options(log_rocksdb PRIVATE -fno-sanitize=vptr)  # RocksDB may be built without RTTI
endif()
