# Decisions that follow from the metadata image: new topics, configs, placement, draining, local replicas, forced
# recovery. Pure: no I/O, thread, clock or log.
chronik_library(chronik_planner
  SOURCES assignment.cc config_plan.cc drain.cc local_replicas.cc partition_limits.cc recovery.cc topic_plan.cc
          upgrade.cc
  PUBLIC chronik_model chronik_metadata chronik_raft)
chronik_alone(topic_plan.cc)
chronik_test(planner_test SOURCES assignment_test.cc drain_test.cc local_replicas_test.cc LIBS chronik_planner)
