// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/health.h"

#include <algorithm>
#include <set>
#include <utility>

namespace chronik::admin {
namespace {

using model::ClusterReport;
using model::PartitionReport;

std::set<NodeId> Alive(const ClusterReport& cluster) {
  std::set<NodeId> alive;
  for (const model::MemberReport& member : cluster.members) {
    if (member.alive) alive.insert(member.id);
  }
  return alive;
}

size_t Majority(size_t voters) { return voters / 2 + 1; }

size_t CountIn(const std::vector<NodeId>& nodes, const std::set<NodeId>& set) {
  return static_cast<size_t>(std::count_if(nodes.begin(), nodes.end(), [&](NodeId n) { return set.contains(n); }));
}

// The replicas of which no majority is in `set`; null: there is none such. While a partition moves, the old ones have
// to agree too.
const std::vector<NodeId>* WithoutMajority(const PartitionReport& partition, const std::set<NodeId>& set) {
  for (const std::vector<NodeId>* voters : {&partition.previous, &partition.replicas}) {
    if (!voters->empty() && CountIn(*voters, set) < Majority(voters->size())) return voters;
  }
  return nullptr;
}

bool IsHeldBy(const PartitionReport& partition, NodeId node) {
  return CountIn(partition.replicas, {node}) + CountIn(partition.previous, {node}) != 0;
}

Reason Of(const PartitionReport& partition, const char* kind, std::string message) {
  return {kind, std::move(message), partition.topic, partition.partition.value};
}

std::string OutOf(size_t part, size_t all) { return std::to_string(part) + " of " + std::to_string(all); }

void AddClusterReasons(const ClusterReport& cluster, std::vector<Reason>* out) {
  if (!cluster.serving) out->push_back({"not_serving", "this broker has not joined its cluster yet"});
  if (cluster.metadata_leader == NodeId(0))
    out->push_back({"no_metadata_leader", "the metadata group has no leader that this broker knows"});
}

void AddPartitionReasons(const PartitionReport& p, const std::set<NodeId>& alive, std::vector<Reason>* out) {
  const bool led = p.leader.leader != NodeId(0) && alive.contains(p.leader.leader);
  if (p.stuck) out->push_back(Of(p, "stuck", "its shard on this broker does not answer"));
  if (p.local && p.local->failed)
    out->push_back(Of(p, "failed_disk", "the replica on this broker lost its disk, or some of its data is damaged"));
  const bool full = p.local && p.local->disk_full;
  if (full) out->push_back(Of(p, "full_disk", "the replica on this broker takes no records until its disk has room"));
  const bool refused = p.local && p.local->writes_refused && !full;
  if (refused) out->push_back(Of(p, "refused_writes", "the log store of this broker is late, busy or out of memory"));
  if (const auto* voters = led ? nullptr : WithoutMajority(p, alive)) {
    const std::string living = OutOf(CountIn(*voters, alive), voters->size());
    return out->push_back(Of(p, "offline", "only " + living + " replicas are alive"));
  }
  if (!led && (full || refused)) return;  // it does not hear who leads
  if (!led) return out->push_back(Of(p, "leaderless", "it has no leader"));
  if (p.in_sync.empty()) return out->push_back(Of(p, "unknown", "who is in sync is not known here yet"));
  const size_t in_sync = CountIn(p.in_sync, alive);
  if (in_sync >= p.replicas.size()) return;
  const std::string copies = OutOf(in_sync, p.replicas.size()) + " replicas are alive and in sync";
  if (in_sync < static_cast<size_t>(std::max(p.min_in_sync, 0))) {
    out->push_back(Of(p, "under_min_isr", copies + ", min.insync.replicas is " + std::to_string(p.min_in_sync)));
  } else {
    out->push_back(Of(p, "under_replicated", copies));
  }
}

void AddStopReasons(const PartitionReport& p, const std::set<NodeId>& others, std::vector<Reason>* out) {
  if (p.leader.leader == NodeId(0) || p.in_sync.empty())
    return out->push_back(Of(p, "unknown", "its leader, or who is in sync with it, is not known here"));
  std::set<NodeId> left;
  for (const NodeId node : p.in_sync) {
    if (others.contains(node)) left.insert(node);
  }
  const auto* voters = WithoutMajority(p, left);
  const std::vector<NodeId>& counted = voters != nullptr ? *voters : p.replicas;
  const std::string copies = OutOf(CountIn(counted, left), counted.size()) + " replicas would be left in sync";
  if (voters != nullptr) {
    out->push_back(Of(p, "loses_majority", copies + ", no majority"));
  } else if (left.size() < static_cast<size_t>(std::max(p.min_in_sync, 0))) {
    out->push_back(Of(p, "below_min_isr", copies + ", min.insync.replicas is " + std::to_string(p.min_in_sync)));
  }
}

}  // namespace

std::vector<Reason> WhatIsWrong(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions) {
  std::vector<Reason> out;
  AddClusterReasons(cluster, &out);
  for (const model::MemberReport& member : cluster.members) {
    if (member.alive) continue;
    if (!member.other_cluster.empty()) {
      out.push_back({"other_cluster",
                     "node " + std::to_string(member.id.value) + " belongs to cluster " + member.other_cluster +
                         "; correct its address, or stop the nodes of the newer cluster, move their data directories "
                         "aside and start them again",
                     "", -1, member.id});
      continue;
    }
    out.push_back({"dead_broker",
                   "node " + std::to_string(member.id.value) +
                       (member.host.empty() ? " has never joined" : " is not connected to this broker"),
                   "", -1, member.id});
  }
  const std::set<NodeId> alive = Alive(cluster);
  for (const PartitionReport& partition : partitions) AddPartitionReasons(partition, alive, &out);
  return out;
}

std::vector<Reason> WhyNotStop(const ClusterReport& cluster, const std::vector<PartitionReport>& partitions) {
  std::vector<Reason> out;
  AddClusterReasons(cluster, &out);
  std::set<NodeId> others = Alive(cluster);
  others.erase(cluster.self);
  for (const std::vector<NodeId>* voters : {&cluster.metadata_voters, &cluster.metadata_next_voters}) {
    const size_t left = CountIn(*voters, others);
    if (CountIn(*voters, {cluster.self}) == 0 || left >= Majority(voters->size())) continue;
    out.push_back({"metadata_loses_majority",
                   OutOf(left, voters->size()) + " voters of the metadata group would be left, no majority"});
    break;
  }
  for (const PartitionReport& partition : partitions) {
    if (IsHeldBy(partition, cluster.self)) AddStopReasons(partition, others, &out);
  }
  return out;
}

}  // namespace chronik::admin
