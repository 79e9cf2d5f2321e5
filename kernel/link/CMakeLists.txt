# The decisions of links, which copy topics from another cluster at the same offsets. Pure.
chronik_library(chronik_link
  SOURCES ../../features/links/pure/acl_plan.cc ../../features/links/pure/batches.cc ../../features/links/pure/copy.cc ../../kernel/partition/entries/copy_state.cc ../../features/links/pure/failback.cc ../../features/links/pure/offset_planner.cc ../../features/links/pure/operations.cc ../../features/links/pure/planner.cc ../../features/links/pure/topic_configs.cc
  PUBLIC chronik_metadata chronik_model chronik_records)
chronik_test(link_test SOURCES ../../features/links/pure/copy_test.cc ../../features/links/pure/planner_test.cc LIBS chronik_link)
