# The decisions of links, which copy topics from another cluster at the same offsets. Pure.
chronik_library(chronik_link
  SOURCES acl_plan.cc batches.cc copy.cc ../../kernel/partition/entries/copy_state.cc failback.cc offset_planner.cc operations.cc planner.cc topic_configs.cc
  PUBLIC chronik_metadata chronik_model chronik_records)
chronik_test(link_test SOURCES copy_test.cc planner_test.cc LIBS chronik_link)
