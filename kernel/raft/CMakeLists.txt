# The Raft core of one group, as a pure state machine: no clock, disk, network, thread or random device.
chronik_library(chronik_raft
  SOURCES configuration.cc deferred_sync.cc election.cc floor.cc follower.cc log_view.cc membership.cc progress.cc
    quiescence.cc raft.cc read_barrier.cc recover.cc replication.cc snapshot_pull.cc transfer.cc
  PUBLIC chronik_base)

if(CHRONIK_TESTS)
  add_library(chronik_raft_test_cluster STATIC test_cluster.cc)
  target_compile_options(chronik_raft_test_cluster PRIVATE "SHELL:-iquote \"${PROJECT_SOURCE_DIR}\"")
  target_link_libraries(chronik_raft_test_cluster PUBLIC chronik_raft GTest::gtest)
endif()
chronik_test(raft_log_view_test SOURCES log_view_test.cc LIBS chronik_raft)
chronik_test(raft_election_test SOURCES election_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_replication_test SOURCES gap_test.cc replication_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_safety_test SOURCES safety_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_configuration_test SOURCES configuration_test.cc LIBS chronik_raft)
chronik_test(raft_membership_test SOURCES membership_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_recover_test SOURCES recover_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_floor_test SOURCES deferred_sync_test.cc floor_test.cc LIBS chronik_raft_test_cluster)
chronik_test(raft_snapshot_pull_test SOURCES snapshot_pull_test.cc LIBS chronik_raft)
chronik_test(raft_quiescence_test SOURCES quiescence_test.cc LIBS chronik_raft_test_cluster)
