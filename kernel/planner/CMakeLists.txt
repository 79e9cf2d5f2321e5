# Decisions that follow from the metadata image: new topics, configs, placement, draining, balancing, datacenters, upgrades, local
# replicas, forced recovery. Pure: no I/O, thread, clock or log.
chronik_library(chronik_planner
  SOURCES assignment.cc config_plan.cc constraints.cc datacenter_rule.cc drain.cc 
          metadata_voters.cc moves.cc node_disks.cc surviving_majority.cc traffic_meter.cc
          layout.cc leader_returns.cc local_replicas.cc min_in_sync.cc node_watch.cc
          partition_limits.cc recovery.cc storage_rule.cc topic_plan.cc upgrade.cc
  PUBLIC chronik_model chronik_metadata chronik_raft)
chronik_alone(topic_plan.cc)
chronik_test(planner_test SOURCES assignment_test.cc drain_test.cc local_replicas_test.cc recovery_test.cc LIBS chronik_planner)
# The tests below also use the balancer's planner, which has to keep the same rules.
chronik_test(node_plan_test SOURCES leader_returns_test.cc node_watch_test.cc upgrade_test.cc LIBS chronik_balancer_pure)
chronik_test(placement_test SOURCES constraints_test.cc node_disks_test.cc storage_rule_test.cc
  LIBS chronik_balancer_pure)
