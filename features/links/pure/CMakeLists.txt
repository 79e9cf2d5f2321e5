# The decisions of links. Pure.
chronik_library(chronik_links_pure
  SOURCES acl_plan.cc batches.cc copy.cc failback.cc offset_planner.cc operations.cc planner.cc topic_configs.cc
  PUBLIC chronik_entries chronik_groups chronik_model)
chronik_test(link_test SOURCES copy_test.cc planner_test.cc LIBS chronik_links_pure)
