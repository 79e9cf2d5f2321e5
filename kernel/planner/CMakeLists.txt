# Decisions that follow from the metadata image: new topics, configs, placement, draining. Pure: no I/O, thread, clock or log.
chronik_library(chronik_planner
  SOURCES assignment.cc config_plan.cc drain.cc partition_limits.cc topic_plan.cc
  PUBLIC chronik_model chronik_metadata)
chronik_alone(topic_plan.cc)
chronik_test(planner_test SOURCES assignment_test.cc drain_test.cc LIBS chronik_planner)
