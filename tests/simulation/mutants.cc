// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/mutants.h"

#include <algorithm>
#include <bitset>
#include <sstream>
#include <string>

#include "kernel/base/invariant.h"
#include "kernel/base/mutation.h"

namespace chronik {
namespace sim {
namespace {

std::string_view g_on;

constexpr Scenario kScenarios[] = {
    {"everything", 0, 4,
     "power-loss power-loss-of-all process-kill pause partition one-way isolation clog slow-link loss repetition "
     "wall-clock-jump clock-rate disk-stall disk-slow bit-flip misdirected-write disk-loss transfer membership "
     "truncation"},
    {"alone", 1, 8, "power-loss process-kill disk-slow truncation"},
    {"crashes", 3, 4, "power-loss power-loss-of-all process-kill disk-slow disk-stall transfer"},
    {"network", 3, 8, "partition one-way isolation clog slow-link loss repetition transfer pause"},
    {"delays", 3, 8, "clog slow-link pause repetition transfer"},
    {"members", 5, 8, "membership partition isolation power-loss"},
    {"snapshots", 3, 8, "truncation process-kill power-loss isolation disk-slow"},
    {"damage", 3, 6, "bit-flip misdirected-write power-loss"},
    {"brokers-network", 3, 8, "partition one-way isolation clog slow-link loss repetition transfer pause", true},
    {"brokers-lose-disks", 3, 3, "disk-loss isolation partition process-kill", true},
    {"brokers-move", 4, 6, "membership power-loss isolation partition pause", true},
    {"brokers-grow", 3, 1, "transfer", true, Origin::kGrownInTime},
    {"brokers-grow-late", 3, 1, "transfer", true, Origin::kGrownLate},
    {"brokers-replace-disks", 3, 3, "disk-loss disk-slow", true},
    {"brokers-lose-notices", 4, 8, "loss repetition transfer", true},
    {"brokers-lose-leaders", 5, 1, "transfer", true},
    {"brokers-crash", 3, 4, "power-loss disk-slow disk-stall", true, Origin::kEmptyNodes},
    {"brokers-old-copies", 3, 2, "old-copy", true, Origin::kEmptyNodes},
    {"brokers-old-copies-strict", 3, 2, "old-copy", true, Origin::kEmptyNodes, true},
    {"brokers-archive", 3, 4, "power-loss process-kill transfer isolation pause", true, Origin::kEmptyNodes, false,
     true},
    {"datacenters-async", 0, 1, "pause", true, Origin::kEmptyNodes, false, false, metadata::ReplicationMode::kAsync},
    {"datacenters-sync", 0, 1, "pause", true, Origin::kEmptyNodes, false, false, metadata::ReplicationMode::kSync},
};

constexpr Mutant kMutants[] = {
    {"commit_counts_old_terms", "P6, paper 5.4.2", "network", 15, 2},
    {"leader_counts_before_its_disk", "P2", "alone", 15, 2},
    {"leader_takes_its_tail_for_durable", "P3", "crashes", 10, 2},
    {"answer_before_fsync", "P1", "everything", 10, 2},
    {"vote_granted_before_its_disk", "P5", "everything", 10, 1},
    {"vote_forgotten_at_restart", "P5", "crashes", 10, 2},
    {"vote_for_a_shorter_log", "paper 5.4.1", "everything", 10, 1},
    {"completion_covers_later_writes", "P4", "everything", 10, 1},
    {"stale_completion_attests", "P7", "network", 15, 1},
    {"answer_waits_for_no_write", "P8", "everything", 10, 2},
    {"commits_what_was_not_compared", "P10", "network", 15, 3},
    {"heartbeat_commits_beyond_match", "P26", "network", 15, 2},
    {"stale_term_is_accepted", "paper 5.1", "delays", 60, 2},
    {"configuration_not_rolled_back", "P28", "members", 20, 1},
    {"joint_needs_one_majority", "P20", "members", 20, 3},
    {"change_without_joint", "P20", "members", 20, 22},
    {"learner_counts", "thesis 4.2.1", "members", 20, 1},
    {"barrier_without_round", "P19", "network", 15, 5},
    {"ready_before_own_entry", "P19", "network", 15, 2},
    {"applied_twice_after_restart", "P18", "everything", 10, 2},
    {"pulled_flag_lost", "P34", "snapshots", 15, 1},
    {"completes_before_fsync", "P35", "alone", 15, 1},
    {"journal_name_not_synced", "P33", "alone", 40, 1},
    {"recovered_tail_not_synced", "kill -9, then power loss", "alone", 15, 11},
    {"torn_frame_is_believed", "P39", "alone", 60, 6},
    {"damage_cut_like_a_torn_tail", "CTRL", "damage", 200, 11},
    {"payload_checksum_ignored", "P39", "damage", 45, 1},
    {"journal_freed_before_segments_are_synced", "P33", "alone", 15, 2},
    {"reference_before_segment_sync", "a reference without its payload", "alone", 15, 2},
    {"early_reference_is_believed", "a reference without its payload", "alone", 60, 4},
    {"referenced_segment_name_not_synced", "P33", "alone", 40, 1},
    {"suffix_stays_in_segments", "P29", "network", 15, 1},
    {"acks_before_commit", "acks=all is acks=1", "brokers-network", 20, 1},
    {"batches_of_other_leaders_are_unknown", "KIP-98", "brokers-network", 20, 1},
    {"unknown_producers_begin_anywhere", "librdkafka's implicit acks", "brokers-network", 20, 1},
    {"lost_disk_is_the_same_life", "KIP-853", "brokers-lose-disks", 20, 1},
    {"move_ends_before_it_is_done", "KIP-455", "brokers-move", 20, 6},
    {"majority_founds_at_once", "redpanda#333", "brokers-grow", 30, 1},
    {"early_joiner_is_not_added", "redpanda#16161", "brokers-grow", 60, 9},
    {"other_cluster_is_admitted", "one member id in two clusters", "brokers-grow-late", 30, 2},
    {"unheard_follower_is_in_sync", "an ISR that is assumed", "brokers-network", 20, 1},
    {"lost_disk_stays_in_sync", "KIP-903", "brokers-replace-disks", 20, 1},
    {"lost_leadership_is_not_announced", "stale Metadata", "brokers-lose-leaders", 40, 3},
    {"lost_claims_are_not_repeated", "stale Metadata", "brokers-lose-notices", 60, 3},
    {"old_copy_is_admitted", "etcd#13509", "brokers-old-copies", 20, 2},
    {"copy_starts_like_the_original", "a backup outvotes acknowledged records", "brokers-old-copies", 60, 2},
    {"stamp_is_told_before_its_disk", "an honest node is accused", "brokers-crash", 40, 2},
    {"floor_is_ignored", "a vote without the acknowledged records", "brokers-old-copies-strict", 60, 4},
    {"silence_wakes_nobody", "P23", "brokers-network", 40, 2},
    {"put_is_believed", "a sink that lies", "brokers-archive", 20, 2},
    {"orphans_are_not_swept", "orphans of a deposed uploader", "brokers-archive", 40, 2},
    {"sync_votes_like_async", "acks that one datacenter can lose", "datacenters-sync", 20, 1},
    {"lag_is_understated", "more is lost than was shown", "datacenters-async", 60, 22},
    {"failover_ignores_log_ends", "an unclean election of any survivor", "datacenters-async", 60, 14},
    {"retry_skips_min_insync_replicas", "an ack on too few disks", "swarm:min-insync,long-absence", 20, 13},
    {"start_waits_for_a_failed_replica", "one bit stops all topics", "swarm:one-node,corrupt-disk", 20, 1},
    {"each_partition_waits_for_the_sink", "live partitions starve", "swarm:sink-outage", 20, 1},
    {"records_block_a_full_majority", "full disks stay full", "swarm:sink-outage", 20, 1},
    {"tombstones_forget_the_tier", "a deleted key is back", "swarm:tiering,compaction,configs", 20, 1},
    {"tombstones_forget_other_replicas", "a deleted key is back", "swarm:compaction,long-absence", 20, 1},
    {"markers_forget_other_replicas", "a transaction stays open", "swarm:compaction,transactions,long-absence", 60, 9},
    {"retention_takes_gaps_for_old", "compaction resets a paused consumer", "swarm:one-node,compaction,retention", 40,
     42},
    {"retention_ignores_segments", "a replay is reset at every check", "swarm:one-node,retention", 20, 1},
    {"archive_misses_tombstones", "a restore brings a key back", "swarm:one-node,compaction,missing-sink,restore", 20,
     2},
    {"copy_ignores_the_lease", "a copy deletes the original's topic", "swarm:one-node,tiering,second-copy", 20, 1},
    {"young_copy_takes_the_lease", "a snapshot ousts its original", "swarm:one-node,tiering,second-copy", 20, 3},
    {"restore_keeps_half_a_transaction", "a debit without its credit", "swarm:groups,transactions,restore", 40, 2},
    {"horizon_passes_a_stuck_partition", "an old debit without its credit", "swarm:one-node,transactions,restore", 40,
     6},
    {"abandoned_chunks_are_garbage", "the last copy is deleted", "swarm:tiering,failover", 20, 1},
    {"replica_trusts_the_uploader", "a chunk that is gone", "swarm:one-node,tiering,emptied-sink", 20, 8},
    {"hung_disk_is_healthy", "clients wait while health is good", "swarm:one-node,lasting-fault", 20, 2},
    {"safe_to_stop_ignores_links", "the others cannot reach each other", "swarm:safe-stop", 60, 49},
    {"broken_link_is_not_relayed", "a node misses the metadata", "swarm:broken-link", 20, 9},
    {"retention_trusts_old_configs", "a node that is cut off deletes", "swarm:broken-link", 20, 4},
    {"own_clock_decides", "a clock that is ahead empties a partition", "swarm:clock-ahead", 20, 1},
    {"tombstones_forget_readers", "a consumer keeps a deleted key", "swarm:long-absence", 20, 1},
    {"deposed_leader_acknowledges", "a pause loses records with acks=1", "swarm:short-stall", 20, 2},
    {"dropped_commit_is_ignored", "a power cut takes the receipt", "swarm:damaged-commit", 60, 6},
    {"commit_without_a_receipt", "damage passes for a torn write", "swarm:damaged-commit", 20, 1},
    {"receipt_is_never_synced", "a lost sector passes for a torn write", "swarm:damaged-commit", 100, 22},
    {"damage_passes_for_a_torn_write", "the last commit is voted away", "swarm:damaged-commit", 60, 6},
    {"torn_write_passes_for_damage", "a majority waits after a power cut", "swarm:node-away", 40, 10},
    {"crash_counts_as_a_power_cut", "a majority waits after two crashes", "swarm:node-away", 40, 12},
    {"power_cut_counts_as_a_crash", "KIP-966", "swarm:power-cuts", 40, 1},
    {"unsynced_mark_is_ignored", "KIP-966", "swarm:power-cuts", 40, 1},
    {"unsynced_mark_cleared_early", "a second restart ends the doubt", "swarm:power-cuts", 100, 7},
    {"deferred_payload_never_synced", "a power cut takes old records", "swarm:one-node,power-cuts", 40, 2},
    {"bad_sector_is_never_repaired", "it is read again for ever", "swarm:bad-sector", 20, 1},
    {"empty_store_is_trusted", "logs are created anew on an unmounted disk", "swarm:store-faults", 60, 2},
    {"old_store_is_trusted", "one disk comes back from a snapshot", "swarm:store-faults", 60, 4},
    {"room_is_not_reserved", "a rebuild takes on more than fits", "swarm:tight-stores", 60, 4},
    {"catch_up_never_pauses", "a node that returns fills its disk", "swarm:tight-stores", 60, 3},
    {"idle_isr_is_proof", "a majority gives up its logs", "swarm:rash-replace", 60, 13},
    {"stale_catalog_is_proof", "the only copy is deleted", "swarm:one-node,rash-replace", 20, 1},
    {"move_forgets_the_tail", "a move drops the entries that came after its copy", "swarm:stores", 60, 1},
    {"share_acks_before_commit", "an accepted record returns after a failover", "swarm:queues,crashes,hung-disk", 60,
     1},
    {"locked_records_are_stored_as_done", "a failover skips the records that were locked", "swarm:queues,crashes", 60,
     1},
    {"queues_deliver_aborted_records", "a share consumer cannot filter them itself", "swarm:queues,transactions", 60,
     1},
    {"dead_letters_are_sent_once", "a record is given up without its letter", "swarm:queues,crashes", 60, 4},
    {"keys_are_freed_before_commit", "a record returns after its successor", "swarm:queues,crashes,hung-disk", 300, 1},
    {"dead_record_frees_its_key", "a record overtakes the letter of its predecessor", "swarm:queues,crashes", 20, 2},
    {"power_cut_leaves_groups_ahead", "a group skips the records that reuse lost offsets", "swarm:power-cuts", 40, 4},
    {"link_trusts_the_source", "a copy goes on after an unclean election at its source", "swarm:links", 60, 2},
    {"link_rewinds_moved_groups", "consumers that moved first read records again", "swarm:links", 60, 3},
    {"link_deletes_without_proof", "a standby deletes what only it still has", "swarm:links", 120, 42},
    {"promotion_does_not_drain", "a cut-over loses the last records", "swarm:links", 60, 3},
    {"promotion_keeps_copied_producers", "a new record is taken for a duplicate", "swarm:links", 60, 3},
};

}  // namespace

std::span<const Mutant> Mutants() { return kMutants; }
std::span<const Scenario> Scenarios() { return kScenarios; }

void SwitchOn(std::string_view name) { g_on = name; }

RunOptions OptionsOf(std::string_view name) {
  if (constexpr std::string_view kSwarm = "swarm:"; name.starts_with(kSwarm)) {
    RunOptions options;
    options.swarm = true;
    options.features = swarm::ParseFeatures(name.substr(kSwarm.size())).value();
    return options;
  }
  const auto* const scenario =
      std::find_if(std::begin(kScenarios), std::end(kScenarios), [&](const Scenario& s) { return s.name == name; });
  CHRONIK_CHECK(scenario != std::end(kScenarios)) << "no scenario is called " << name;
  RunOptions options;
  options.brokers = scenario->brokers;
  options.origin = scenario->origin;
  options.strict_restart = scenario->strict_restart;
  options.archive = scenario->archive;
  options.datacenters = scenario->datacenters;
  options.nodes = scenario->nodes;
  options.faults = 0;
  std::istringstream in{std::string(scenario->faults)};
  for (std::string fault; in >> fault;) {
    CHRONIK_CHECK(FaultOf(fault) != Fault::kCount) << "no fault is called " << fault;
    options.faults |= uint64_t{1} << static_cast<size_t>(FaultOf(fault));
  }
  // The period is that of all kinds together.
  const auto kinds = static_cast<double>(scenario->brokers ? kFaults : kReplicaFaults);
  const double of_all = scenario->per_second * kinds / static_cast<double>(std::bitset<64>(options.faults).count());
  options.fault_period = Duration(static_cast<int64_t>(1e9 / of_all));
  return options;
}

}  // namespace sim

bool MutantIsOn(std::string_view name) { return name == sim::g_on; }

}  // namespace chronik

namespace chronik_log_wal {

// As plugins/log_wal/mutation.h declares it, which has the same macro.
bool MutantIsOn(std::string_view name) { return chronik::MutantIsOn(name); }

}  // namespace chronik_log_wal
