# The control plane. Every node runs one, on shard 0. This folder has the state that its services share, and the metadata's Raft
# group. Each folder below may include those before it, as LAYERS says:
#   membership/  this node's identity, joining the cluster, and reading and changing the metadata
#   peers/       the condition of this node and of its peers
#   stores/      placing, moving and rebuilding the replicas of this node
#   topics/      topics, leaders, reassignments, recovery and decommissioning
#   archive/     the lease on the archive, and the metadata's copy in it
#   main/        Controller, which owns the services and passes events to them; the start and the reports
chronik_library(chronik_controller
  SOURCES cluster_state.cc metadata_group.cc secret_eraser.cc topic_rules.cc
          membership/client_settings.cc membership/cluster_guard.cc membership/cluster_log.cc membership/floor_exchange.cc
          membership/copy_check.cc
          membership/membership.cc membership/metadata_client.cc membership/metadata_log.cc membership/node_identity.cc
          membership/peer_directory.cc membership/proposals.cc membership/stamp_exchange.cc membership/upgrades.cc
          peers/majority_check.cc peers/node_monitor.cc peers/pulse_exchange.cc peers/self_tests.cc peers/size_exchange.cc
          peers/status_exchange.cc peers/store_monitor.cc peers/throttles.cc peers/usage_exchange.cc peers/vitals_exchange.cc
          stores/damage_rebuilder.cc stores/reconciler.cc stores/replica_intake.cc stores/store_mover.cc
          stores/store_rebuilder.cc stores/store_service.cc
          topics/decommissioner.cc topics/forced_recovery.cc topics/leader_returner.cc topics/leader_tracker.cc
          topics/leader_waiters.cc topics/leadership_transfers.cc topics/producer_id_allocator.cc topics/reassignments.cc
          topics/topic_service.cc
          archive/lease_keeper.cc archive/lease_markers.cc archive/metadata_archiver.cc archive/moved_sink_check.cc
          main/controller.cc main/partition_scan.cc main/reporter.cc main/startup.cc
  PUBLIC chronik_evidence chronik_partition chronik_planner chronik_membership chronik_cluster)
chronik_test(lease_markers_test SOURCES archive/lease_markers_test.cc LIBS chronik_controller)
