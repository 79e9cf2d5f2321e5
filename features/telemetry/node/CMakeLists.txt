# The Kafka APIs of client telemetry, and the host of its plugin.
find_package(jsoncpp REQUIRED)
chronik_library(chronik_telemetry_node SOURCES apis.cc feature.cc receiver.cc
  PUBLIC chronik_api chronik_server chronik_setup chronik_telemetry
  PRIVATE chronik_admin jsoncpp_lib)
