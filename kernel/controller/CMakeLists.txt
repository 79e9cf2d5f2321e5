# The control plane. Every node runs one, on shard 0.
chronik_library(chronik_controller
  SOURCES metadata_group.cc
  PUBLIC chronik_partition chronik_planner chronik_cluster)
