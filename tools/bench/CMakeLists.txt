# The benchmarks: compare.py and the other scripts, and the two clients that they drive.
if(TARGET chronik_client)
  add_subdirectory(generator)
endif()

# tests/bench builds these into chronik-micro-bench.
set_property(GLOBAL PROPERTY CHRONIK_MICRO_BENCH_SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/balance_bench.cc)

add_library(sync_delay MODULE sync_delay.cc)
target_link_libraries(sync_delay PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(sync_delay PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)

# chronik-bench: produce, consume and latency figures of any Kafka-compatible broker, by librdkafka, as JSON.
find_package(PkgConfig REQUIRED)
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
find_package(gflags REQUIRED)
find_package(jsoncpp REQUIRED)
chronik_executable(chronik-bench
  SOURCES bench_main.cc client.cc consume.cc latency.cc produce.cc probe.cc stall_probe.cc
  LIBS chronik_version PkgConfig::RDKAFKA gflags jsoncpp_lib
  INSTALL broker)
chronik_alone(produce.cc)  # names of latency.cc
