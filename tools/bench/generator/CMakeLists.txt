# chronik-load: the load generator of tools/bench/compare.py. It is not installed.
find_package(gflags REQUIRED)
find_package(jsoncpp REQUIRED)
chronik_executable(chronik-load
  SOURCES consumer.cc discovery.cc load_main.cc producer.cc request_pool.cc
  LIBS chronik_client chronik_records gflags jsoncpp_lib)
