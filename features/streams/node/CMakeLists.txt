# The Kafka APIs of streams groups.
chronik_library(chronik_streams_node SOURCES apis.cc feature.cc streams_group_describe.cc streams_group_heartbeat.cc
  PUBLIC chronik_api chronik_setup chronik_streams
  PRIVATE chronik_admin)
