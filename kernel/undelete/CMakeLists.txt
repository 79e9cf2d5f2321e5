# Keeps the archives of deleted topics, and restores such a topic into the running cluster.
chronik_library(chronik_undelete
  SOURCES leader_agent.cc messages.cc partition_refill.cc plan.cc refill_entries.cc restore_supervisor.cc service.cc
  PUBLIC chronik_controller)
