# The parts of queues that chronikd has and the simulator lacks.
find_package(jsoncpp REQUIRED)
chronik_library(chronik_queues_node
  SOURCES alter_share_group_offsets.cc apis.cc delete_share_group_offsets.cc describe_share_group_offsets.cc feature.cc
          queue_routes.cc share_acknowledge.cc share_call.cc share_fetch.cc share_group_describe.cc share_group_heartbeat.cc
  PUBLIC chronik_queues chronik_admin chronik_api chronik_setup
  PRIVATE chronik_sdk jsoncpp_lib)
