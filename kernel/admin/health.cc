// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/health.h"

#include <algorithm>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "kernel/base/mutation.h"
#include "kernel/base/printable.h"
#include "kernel/base/shell_word.h"
#include "kernel/health/conditions.h"

namespace chronik::admin {
namespace {

using model::ClusterReport;
using model::MemberReport;
using model::PartitionReport;
using model::ReplicaFault;

template <class Predicate>
std::set<NodeId> MembersWhere(const ClusterReport& cluster, Predicate holds) {
  std::set<NodeId> nodes;
  for (const MemberReport& member : cluster.members) {
    if (holds(member)) nodes.insert(member.id);
  }
  return nodes;
}

bool HasItsData(const MemberReport& member) { return member.alive && !member.other_directory; }
bool IsWorking(const MemberReport& member) {
  return HasItsData(member) && member.ready && !member.stuck && member.store_works;
}

size_t Majority(size_t voters) { return voters / 2 + 1; }

size_t CountIn(const std::vector<NodeId>& nodes, const std::set<NodeId>& set) {
  return static_cast<size_t>(std::count_if(nodes.begin(), nodes.end(), [&](NodeId n) { return set.contains(n); }));
}

std::vector<NodeId> VotersAmong(std::vector<NodeId> replicas, const std::vector<NodeId>& learners) {
  std::erase_if(replicas, [&learners](NodeId node) { return std::ranges::count(learners, node) != 0; });
  return replicas;
}

// Before or after a reassignment.
bool Votes(const PartitionReport& p, NodeId node) {
  return std::ranges::count(p.replicas, node) > std::ranges::count(p.learners, node) ||
         std::ranges::count(p.previous, node) > std::ranges::count(p.previous_learners, node);
}

// Learners count for min.insync.replicas only if the voters alone are too few.
size_t CountForMinInSync(const PartitionReport& p, const std::vector<NodeId>& nodes, const std::set<NodeId>& among) {
  const bool needs_learners =
      std::cmp_less(p.replicas.size() - p.learners.size(), p.min_in_sync) ||
      (!p.previous.empty() && std::cmp_less(p.previous.size() - p.previous_learners.size(), p.min_in_sync));
  return static_cast<size_t>(std::ranges::count_if(
      nodes, [&](NodeId node) { return among.contains(node) && (needs_learners || Votes(p, node)); }));
}

// The voters of which no majority is in `set`, if there are such. A reassignment needs the old ones, too.
std::optional<std::vector<NodeId>> WithoutMajority(const PartitionReport& p, const std::set<NodeId>& set) {
  for (const auto& voters : {VotersAmong(p.previous, p.previous_learners), VotersAmong(p.replicas, p.learners)}) {
    if (!voters.empty() && CountIn(voters, set) < Majority(voters.size())) return voters;
  }
  return std::nullopt;
}

std::string OutOf(size_t part, size_t all) { return std::format("{} of {}", part, all); }
std::string Name(NodeId node) { return std::format("node {}", node.value); }

Reason Of(const PartitionReport& partition, health::Kind kind, std::string message, NodeId node = {}) {
  return {kind.name, std::move(message), partition.topic, partition.partition.value, node};
}

Reason Of(const MemberReport& member, health::Kind kind, const std::string& message) {
  return {kind.name, Name(member.id) + " " + message, "", -1, member.id};
}

Reason Of(health::Kind kind, std::string message, std::string topic = "") {
  return {kind.name, std::move(message), std::move(topic)};
}

void AddFindings(const ClusterReport& cluster, health::Level level, std::vector<Reason>* out) {
  for (const MemberReport& member : cluster.members) {
    for (const model::Finding& finding : member.findings) {
      const health::Condition& condition = health::ConditionOf(finding.kind, cluster.feature_conditions);
      if (condition.level == level)
        out->push_back({condition.kind, Name(member.id) + ": " + Printable(finding.message), "", -1, member.id});
    }
  }
}

void AddSettingWarnings(const ClusterReport& cluster, std::vector<Reason>* out) {
  std::map<std::string, std::string> nodes_by_key;
  for (const MemberReport& member : cluster.members) {
    for (const std::string& key : member.other_settings) nodes_by_key[key] += ", " + Name(member.id);
  }
  for (const auto& [key, nodes] : nodes_by_key)
    out->push_back(
        Of("settings_differ", std::format("{}: {} differs from {}", key, Name(cluster.self), nodes.substr(2))));
}

// One warning for all topics, because a home of one node affects each of them.
void AddMinInSyncWarning(const std::vector<PartitionReport>& partitions, std::vector<Reason>* out) {
  const auto is_lowered = [](const PartitionReport& p) {
    return p.previous.empty() && p.min_in_sync < p.wanted_in_sync;
  };
  const auto first = std::ranges::find_if(partitions, is_lowered);
  if (first == partitions.end()) return;
  out->push_back(Of("min_isr_lowered", std::format("acks=all waits for fewer replicas than min.insync.replicas in {} "
                                                   "partitions, such as {}-{}: for {} instead of {}",
                                                   std::ranges::count_if(partitions, is_lowered), first->topic,
                                                   first->partition.value, first->min_in_sync, first->wanted_in_sync)));
}

// A rack belongs to its datacenter, because datacenters may name their racks alike.
void AddRackWarnings(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions,
                     std::vector<Reason>* out) {
  const auto rack_of = [](const MemberReport& member) {
    return member.datacenter + (member.datacenter.empty() ? "" : "/") + member.rack;
  };
  std::set<std::string> racks;
  for (const MemberReport& member : cluster.members) {
    if (!member.rack.empty() && cluster.members.size() > 1) racks.insert(rack_of(member));
  }
  for (const std::string& rack : racks) {
    const std::set<NodeId> left =
        MembersWhere(cluster, [&](const MemberReport& member) { return rack_of(member) != rack; });
    const auto stopped = std::ranges::count_if(partitions, [&left](const PartitionReport& p) {
      const size_t voters = CountIn(p.replicas, left) - CountIn(p.learners, left);
      return voters < Majority(p.replicas.size() - p.learners.size()) ||
             std::cmp_less(CountForMinInSync(p, p.replicas, left), p.min_in_sync);
    });
    const bool metadata = CountIn(cluster.metadata_voters, left) < Majority(cluster.metadata_voters.size());
    if (stopped == 0 && !metadata) continue;
    out->push_back(Of("rack_risk", std::format("the loss of rack {} would stop {}{} partitions", Printable(rack),
                                               metadata ? "the metadata and " : "", stopped)));
  }
}

// Any of the nodes may become the leader, so only those count that all hear each other. Drops the worst one first.
std::set<NodeId> FullyLinked(const ClusterReport& cluster, std::set<NodeId> nodes) {
  for (;;) {
    std::map<NodeId, size_t> broken;
    for (const MemberReport& member : cluster.members) {
      for (const NodeId other : member.unreachable) {
        if (!nodes.contains(member.id) || !nodes.contains(other)) continue;
        ++broken[member.id];
        ++broken[other];
      }
    }
    if (broken.empty() || CHRONIK_MUTANT(safe_to_stop_ignores_links)) return nodes;
    nodes.erase(std::ranges::max_element(broken, {}, [](const auto& node) { return node.second; })->first);
  }
}

void AddClusterReasons(const ClusterReport& cluster, std::vector<Reason>* out) {
  if (!cluster.serving) out->push_back(Of("not_serving", "this broker has not joined its cluster yet"));
  if (cluster.metadata_leader == NodeId(0))
    out->push_back(Of("no_metadata_leader", "the metadata group has no leader that this broker knows"));
}

void AddMemberReasons(const ClusterReport& cluster, const MemberReport& member, const std::set<NodeId>& working,
                      std::vector<Reason>* out) {
  if (!member.other_cluster.empty()) {
    out->push_back(Of(member, "other_cluster",
                      "belongs to cluster " + member.other_cluster +
                          "; correct its address, or stop the nodes of the newer cluster, move their data directories "
                          "aside and start them again"));
  } else if (member.given_up && !member.other_directory) {
    out->push_back(Of(member, "dead_broker", "was given up by a failover; rejoin or decommission it"));
  } else if (!member.alive) {
    out->push_back(
        Of(member, "dead_broker", member.host.empty() ? "has never joined" : "is not connected to this broker"));
  } else if (member.other_directory) {
    out->push_back(Of(member, "not_serving", "has a new data directory, and has not joined with it yet"));
  } else if (member.stuck) {
    out->push_back(Of(member, "stuck", "has a shard that does not answer"));
  } else if (!member.ready) {
    if (member.id != cluster.self || cluster.serving)
      out->push_back(Of(member, "not_serving", "is starting or stopping"));
  } else {
    for (const NodeId other : member.unreachable) {
      if (working.contains(other)) out->push_back(Of(member, "broken_link", "is not connected to " + Name(other)));
    }
  }
}

// Warnings, because a sink is added one node at a time.
void AddArchiveWarnings(const ClusterReport& cluster, std::vector<Reason>* out) {
  if (MembersWhere(cluster, [](const MemberReport& member) { return member.archive.has_value(); }).empty()) return;
  for (const MemberReport& member : cluster.members) {
    if (!member.archive && IsWorking(member))
      out->push_back(Of(member, "not_archiving", "has no snapshot sink: it neither uploads nor reads tiered records"));
  }
}

void AddFault(const PartitionReport& p, ReplicaFault fault, NodeId node, std::vector<Reason>* out) {
  const std::string replica = "the replica on " + Name(node);
  switch (fault) {
    case ReplicaFault::kFailed:
      return out->push_back(Of(p, "failed_disk", replica + " lost its disk, or some of its data is damaged", node));
    case ReplicaFault::kDiskFull:
      return out->push_back(Of(p, "full_disk", replica + " takes no records until its disk has room", node));
    case ReplicaFault::kUnreadableTier:
      return out->push_back(
          Of(p, "unreadable_tier", replica + " has no snapshot sink, or cannot read its tiered records there", node));
    case ReplicaFault::kWritesRefused:
      return out->push_back(
          Of(p, "refused_writes", "the log store of " + Name(node) + " is late, busy or out of memory", node));
  }
}

void AddReplicaReasons(const PartitionReport& p, NodeId self, std::vector<Reason>* out) {
  if (p.stuck) out->push_back(Of(p, "stuck", "its shard on this broker does not answer"));
  if (p.local && p.local->failed) AddFault(p, ReplicaFault::kFailed, self, out);
  if (p.local && (p.local->disk_full || p.local->writes_refused))
    AddFault(p, p.local->disk_full ? ReplicaFault::kDiskFull : ReplicaFault::kWritesRefused, self, out);
  if (p.local && p.local->tier_unreadable) AddFault(p, ReplicaFault::kUnreadableTier, self, out);
  for (const auto& [node, fault] : p.remote_faults) AddFault(p, fault, node, out);
}

void AddPartitionReasons(const PartitionReport& p, const std::set<NodeId>& present, std::vector<Reason>* out) {
  if (!present.contains(p.leader.leader)) {
    const auto voters = WithoutMajority(p, present);
    if (!voters) return out->push_back(Of(p, "leaderless", "it has no leader"));
    return out->push_back(
        Of(p, "offline", "only " + OutOf(CountIn(*voters, present), voters->size()) + " replicas are alive"));
  }
  if (p.in_sync.empty()) return out->push_back(Of(p, "unknown", "who is in sync is not known here yet"));
  if (p.move_stalled) out->push_back(Of(p, "move_stalled", "its reassignment makes no progress"));
  const size_t in_sync = CountIn(p.in_sync, present);
  const std::string copies = OutOf(in_sync, p.replicas.size()) + " replicas are alive and in sync";
  if (std::cmp_less(CountForMinInSync(p, p.in_sync, present), p.min_in_sync)) {
    out->push_back(Of(p, "under_min_isr", std::format("{}, min.insync.replicas is {}", copies, p.min_in_sync)));
  } else if (in_sync < p.replicas.size()) {
    out->push_back(Of(p, "under_replicated", copies));
  } else if (p.reconfiguring) {
    out->push_back(Of(p, "reconfiguring", "a change of its voters is not committed yet"));
  }
}

void AddStopReasons(const ClusterReport& cluster, const PartitionReport& p, const std::set<NodeId>& others,
                    std::vector<Reason>* out) {
  if (p.leader.leader == NodeId(0) || p.in_sync.empty())
    return out->push_back(Of(p, "unknown", "its leader, or who is in sync with it, is not known here"));
  if (p.reconfiguring) return out->push_back(Of(p, "reconfiguring", "a change of its voters is not committed yet"));
  std::set<NodeId> left;
  std::set<NodeId> learners_left;
  for (const NodeId node : p.in_sync) {
    const bool writes = !p.remote_faults.contains(node) || p.remote_faults.at(node) == ReplicaFault::kUnreadableTier;
    if (others.contains(node) && writes) (Votes(p, node) ? left : learners_left).insert(node);
  }
  left = FullyLinked(cluster, std::move(left));
  const auto voters = WithoutMajority(p, left);
  const std::vector<NodeId> counted = voters.value_or(VotersAmong(p.replicas, p.learners));
  const std::string copies = OutOf(CountIn(counted, left), counted.size()) + " replicas would be left in sync";
  if (voters) {
    out->push_back(Of(p, "loses_majority", copies + ", no majority"));
  } else if (std::cmp_less(left.size() + CountForMinInSync(p, p.in_sync, learners_left), p.min_in_sync)) {
    out->push_back(Of(p, "below_min_isr", std::format("{}, min.insync.replicas is {}", copies, p.min_in_sync)));
  } else if (p.local && !p.local->tier_unreadable &&
             std::ranges::all_of(left, [&p](NodeId node) { return p.remote_faults.contains(node); })) {
    out->push_back(Of(p, "loses_tier", "no other replica can read its tiered records"));
  }
}

std::optional<Reason> MetadataStopReason(const ClusterReport& cluster, std::set<NodeId> others) {
  for (const NodeId node : cluster.metadata_lost_voters) others.erase(node);
  for (const std::vector<NodeId>* voters : {&cluster.metadata_voters, &cluster.metadata_next_voters}) {
    std::set<NodeId> working(voters->begin(), voters->end());
    std::erase_if(working, [&others](NodeId node) { return !others.contains(node); });
    const size_t left = FullyLinked(cluster, std::move(working)).size();
    if (CountIn(*voters, {cluster.self}) == 0 || left >= Majority(voters->size())) continue;
    return Of("metadata_loses_majority",
              OutOf(left, voters->size()) + " voters of the metadata group would be left, no majority");
  }
  if (cluster.metadata_reconfiguring)
    return Of("reconfiguring", "a change of the metadata's voters is not committed yet");
  return std::nullopt;
}

}  // namespace

std::vector<Reason> WhatIsWrong(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions) {
  std::vector<Reason> out;
  AddClusterReasons(cluster, &out);
  const std::set<NodeId> working = MembersWhere(cluster, IsWorking);
  for (const MemberReport& member : cluster.members) AddMemberReasons(cluster, member, working, &out);
  if (cluster.serving && (cluster.metadata_reconfiguring || !cluster.metadata_voters_as_planned))
    out.push_back(Of("reconfiguring", "the voters of the metadata group are being replaced"));
  if (cluster.drain_blocked > 0) {
    out.push_back(
        Of("decommission_blocked",
           std::format("{} partitions of leaving brokers wait for a leader, or for a broker that can take them",
                       cluster.drain_blocked)));
  }
  for (const MemberReport& member : cluster.members) {
    if (member.archive && !member.archive->error.empty())
      out.push_back(Of(member, "archive_failing", "has trouble with the archive: " + member.archive->error));
  }
  AddFindings(cluster, health::Level::kFault, &out);
  const std::set<NodeId> present = MembersWhere(cluster, HasItsData);
  for (const PartitionReport& partition : partitions) {
    AddReplicaReasons(partition, cluster.self, &out);
    AddPartitionReasons(partition, present, &out);
  }
  return out;
}

std::vector<Reason> Warnings(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions) {
  std::vector<Reason> out;
  if (cluster.serving && cluster.cluster_version < metadata::kNewestClusterVersion && cluster.upgrade_blocked.empty())
    out.push_back(Of("upgrade_pending", "every node is upgraded; run `chronikctl cluster upgrade finalize`"));
  if (cluster.balancer_paused) out.push_back(Of("balancer_paused", "the balancer is paused"));
  for (const MemberReport& member : cluster.members) {
    if (member.maintenance) out.push_back(Of(member, "maintenance", "is in maintenance"));
  }
  AddArchiveWarnings(cluster, &out);
  AddFindings(cluster, health::Level::kWarning, &out);
  AddSettingWarnings(cluster, &out);
  AddRackWarnings(cluster, partitions, &out);
  AddMinInSyncWarning(partitions, &out);
  for (const model::Obstacle& obstacle : cluster.datacenters.obstacles)
    out.push_back(Of("datacenters", obstacle.message));
  if (const size_t misplaced = cluster.datacenters.misplaced; misplaced > 0)
    out.push_back(
        Of("datacenters", std::format("{} partitions are not yet placed as the replication mode demands", misplaced)));
  const size_t wanted = cluster.default_replication_factor;
  const auto stays = [](const MemberReport& member) { return !member.host.empty() && !member.leaving; };
  if (MembersWhere(cluster, stays).size() < wanted) return out;
  for (const PartitionReport& p : partitions) {
    if (p.replicas.size() >= wanted || (!out.empty() && out.back().topic == p.topic)) continue;
    out.push_back(
        Of("few_replicas",
           std::format(
               "its replication factor is {}, and the cluster's default is {}; run `chronikctl topic add-replicas {}`",
               p.replicas.size(), wanted, ShellOperand(p.topic)),
           p.topic));
  }
  return out;
}

std::vector<Reason> WhyNotStop(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions) {
  std::vector<Reason> out;
  AddClusterReasons(cluster, &out);
  std::set<NodeId> others = MembersWhere(cluster, IsWorking);
  others.erase(cluster.self);
  if (auto reason = MetadataStopReason(cluster, others)) out.push_back(*std::move(reason));
  for (const PartitionReport& partition : partitions) {
    const bool counts = CountForMinInSync(partition, partition.replicas, {cluster.self}) > 0;
    if (Votes(partition, cluster.self) || counts) AddStopReasons(cluster, partition, others, &out);
  }
  for (const MemberReport& member : cluster.members) {
    for (const model::Finding& finding : member.findings) {
      if (member.id == cluster.self && finding.bars_return)
        out.push_back(Of(member, "cannot_return", "could not come back: " + Printable(finding.message)));
    }
  }
  if (out.empty() && !cluster.metadata_confirmed)
    out.push_back(Of("unknown", "this broker could not confirm that its metadata is current"));
  return out;
}

}  // namespace chronik::admin
