// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/floor_exchange.h"

#include <algorithm>
#include <format>
#include <iterator>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/membership/copy_check.h"
#include "kernel/health/conditions.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/raft/recover.h"

namespace chronik::controller {
namespace {

using cluster::LogReportsRequest;
using cluster::LogReportsResponse;

constexpr std::chrono::milliseconds kFloorInterval{100};
constexpr std::chrono::seconds kReportTimeout{1};
constexpr uint32_t kTicksBetweenFloorWarnings = 100;
constexpr std::chrono::hours kLossShownFor{1};

}  // namespace

FloorExchange::FloorExchange(Context& context, const NodeIdentity& identity, MetadataClient& metadata,
                             const ClusterGuard& guard)
    : context_(context), identity_(identity), metadata_(metadata), guard_(guard), timer_(context.executor) {
  cluster::Serve<LogReportsRequest, LogReportsResponse>(
      context.calls, cluster::Method::kLogReports, [this](NodeId from, const LogReportsRequest& request, auto respond) {
        Report(from, request.groups, [run = request.run, respond = std::move(respond)](Reports reports) mutable {
          respond(LogReportsResponse{run, std::move(reports)});
        });
      });
  cluster::Subscribe<cluster::FailoverRequest>(context.calls, cluster::Topic::kEndWait,
                                               [this](NodeId, const cluster::FailoverRequest& request) {
                                                 for (const GroupId group : request.groups)
                                                   AskOnly(group, request.survivors);
                                               });
}

// A node that has never served is exempt, so that a cluster can be founded without all of its founders.
void FloorExchange::Start() {
  copied_ = IsUncheckedCopy(identity_.life());
  strict_ =
      (context_.settings.strict_restart || copied_) && context_.settings.clustered() && identity_.life().established;
  if (!strict_) return;
  context_.shards.of(kMetaGroup).floors[kMetaGroup];
  held_[kMetaGroup];
  Tick();
}

void FloorExchange::HoldPartitions(const metadata::MetadataImage& image) {
  if (!strict_) return;
  image.ForEachTopic([this](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (!planner::IsHeldBy(partition, context_.self()) || partition.Holders().size() == 1) continue;
      held_[partition.group];
      partition::ShardState& shard = context_.shards.of(partition.group);
      shard.executor.Post([&shard, group = partition.group] { shard.floors[group]; });
    }
  });
  timer_.Start(Duration(0), [this] { Tick(); });
}

void FloorExchange::Request(GroupId group, const raft::Doubt& doubt) {
  if (context_.stopping()) return;
  doubts_[group] = doubt;
  held_[group];
  if (!timer_.pending()) timer_.Start(Duration(0), [this] { Tick(); });
}

void FloorExchange::EndWait(GroupId group, const std::vector<NodeId>& present) {
  AskOnly(group, present);
  const Bytes notice = cluster::Encode(cluster::FailoverRequest{{group}, present});
  for (const NodeId node : present) {
    if (node != context_.self()) context_.calls.Notify(node, cluster::Topic::kEndWait, notice);
  }
}

// This outlasts the floor, because the replica asks again until it has caught up. It ends when an absent node returns.
void FloorExchange::AskOnly(GroupId group, const std::vector<NodeId>& present) {
  if (IsInDoubt(group)) only_asked_[group] = present;
}

// A log that was lost with its disk can win no election, so it must not keep the other logs from winning.
void FloorExchange::OnPeerUp(NodeId peer) {
  std::erase_if(only_asked_, [&](const auto& asked) {
    return !doubts_.contains(asked.first) && std::ranges::count(asked.second, peer) == 0;
  });
  const uint64_t incarnation = guard_.IdentityOf(peer).incarnation;
  if (std::exchange(incarnations_[peer], incarnation) == incarnation) return;
  for (auto& [group, reports] : held_) reports.erase(peer);
  for (auto& [group, reports] : released_) {
    const auto lost = reports.find(peer);
    if (lost == reports.end()) continue;
    lost->second = {.term = lost->second.term, .last = {}, .acked = {}, .voters = {}};
    Release(group, raft::FloorOf(reports, {}).value_or(raft::Floor{}));
  }
}

// The nodes whose reports are needed, which may change meanwhile. Empty while they are not known.
std::optional<std::vector<NodeId>> FloorExchange::OthersOf(GroupId group, const raft::LogReports& reports) const {
  std::vector<NodeId> others;
  if (group == kMetaGroup) {
    const auto own = metadata_.raft() != nullptr ? metadata_.raft()->ReportTo(context_.self()) : std::nullopt;
    if (own) others = raft::NewestVoters(*own, reports);
    if (others.empty()) return std::nullopt;
  } else if (const auto place = context_.state().image->FindGroup(group)) {
    const metadata::TopicPtr topic = context_.state().image->FindTopic(place->topic);
    const metadata::Partition& partition = topic->partitions[static_cast<size_t>(place->partition.value)];
    if (planner::IsHeldBy(partition, context_.self())) others = partition.Holders();
    std::erase_if(others,
                  [&](NodeId node) { return !partition.Votes(node) || context_.state().image->IsGivenUp(node); });
  }
  if (const auto asked = only_asked_.find(group); asked != only_asked_.end())
    std::erase_if(others, [&](NodeId node) { return std::ranges::count(asked->second, node) == 0; });
  std::erase(others, context_.self());
  return others;
}

std::optional<raft::Floor> FloorExchange::FloorOf(GroupId group, const raft::LogReports& reports) const {
  const auto others = OthersOf(group, reports);
  if (const auto floor = others ? raft::FloorOf(reports, *others) : std::nullopt; floor || strict_) return floor;
  const raft::Doubt& doubt = doubts_.at(group);
  // The floor for a dropped write costs an election, which the report of a node that is up can spare.
  const auto will_report = [&](NodeId node) { return !reports.contains(node) && context_.state().IsAlive(node); };
  if (doubt.dropped && others && std::ranges::any_of(*others, will_report)) return std::nullopt;
  return raft::Resolves(reports, doubt) ? std::optional(raft::ResolvedFloor(reports, doubt)) : std::nullopt;
}

// The gap in the terms tells the next leader of the loss.
void FloorExchange::NotePossibleLoss(GroupId group, const raft::LogReports& reports, raft::Floor& floor) {
  const auto doubt = doubts_.extract(group);
  const auto place = context_.state().image->FindGroup(group);
  if (doubt.empty() || !place) return;
  const metadata::TopicPtr topic = context_.state().image->FindTopic(place->topic);
  const size_t voters = topic->partitions[static_cast<size_t>(place->partition.value)].Voters().size();
  if (!raft::MayHaveLostCommitted(reports, doubt.mapped(), voters)) return;
  if (!CHRONIK_MUTANT(power_cut_leaves_groups_ahead))
    floor.term = std::max(floor.term, raft::TermAfterLoss(std::max(doubt.mapped().term, floor.last.term)));
  if (context_.executor.Now() >= lossy_until_) lossy_.clear();
  lossy_until_ = context_.executor.Now() + kLossShownFor;
  if (!lossy_.insert(group).second) return;
  CHRONIK_LOG(kWarn) << "partition " << PartitionName(group) << " may have lost its newest records in a crash";
}

std::string FloorExchange::PartitionName(GroupId group) const {
  if (group == kMetaGroup) return "the metadata";
  const auto place = context_.state().image->FindGroup(group);
  if (!place) return "a deleted partition";
  return std::format("{}-{}", context_.state().image->FindTopic(place->topic)->name, place->partition.value);
}

std::vector<model::Finding> FloorExchange::findings() const {
  const auto some = [this](GroupId first, size_t count) {
    return PartitionName(first) + (count > 1 ? std::format(" and {} more", count - 1) : "");
  };
  std::vector<model::Finding> all;
  if (!doubts_.empty() && !absent_.empty()) {
    all.push_back(health::Found(
        "awaits_replicas", std::format("after a crash, {} must first hear from nodes {}",
                                       some(doubts_.begin()->first, doubts_.size()), membership::ListOf(absent_))));
  }
  if (copied_ && !held_.empty() && !absent_.empty()) {
    all.push_back(health::Found("awaits_replicas",
                                std::format("the data directory is a copy, so {} must first hear from nodes {}",
                                            some(held_.begin()->first, held_.size()), membership::ListOf(absent_))));
  }
  if (!lossy_.empty() && context_.executor.Now() < lossy_until_) {
    all.push_back(health::Found("possible_loss",
                                "a crash may have lost the newest records of " + some(*lossy_.begin(), lossy_.size())));
  }
  return all;
}

void FloorExchange::Tick() {
  std::map<NodeId, std::vector<GroupId>> requests;
  std::set<NodeId> awaited;
  for (auto held = held_.begin(); held != held_.end();) {
    const auto& [group, reports] = *held;
    if (auto floor = FloorOf(group, reports)) {
      NotePossibleLoss(group, reports, *floor);
      Release(group, *floor);
      auto released = held_.extract(held++);
      if (strict_) released_.insert(std::move(released));
      continue;
    }
    for (const NodeId node : OthersOf(group, reports).value_or(std::vector<NodeId>{})) {
      if (!reports.contains(node)) awaited.insert(node);
      if (group != kMetaGroup) requests[node].push_back(group);
    }
    ++held;
  }
  // Any node may know that the metadata's voters have changed.
  for (const NodeId peer : context_.state().connected) {
    if (held_.contains(kMetaGroup)) requests[peer].push_back(kMetaGroup);
    if (requests.contains(peer)) Ask(peer, std::move(requests[peer]));
  }
  absent_.clear();
  std::ranges::copy_if(awaited, std::back_inserter(absent_),
                       [this](NodeId node) { return !context_.state().IsAlive(node); });
  if (held_.empty()) return;
  if (++ticks_ % kTicksBetweenFloorWarnings == 0) LogWaiting(awaited);
  timer_.Start(kFloorInterval, [this] { Tick(); });
}

void FloorExchange::LogWaiting(const std::set<NodeId>& awaited) {
  const char* const why =
      copied_   ? R"(the data directory is a copy. If those are lost, see "A copy waits" in docs/recovery.md)"
      : strict_ ? R"(cluster.restart_check is "strict". If those are lost, start this node with "stamps")"
                : "a crash may have lost their newest records. If those are lost, see \"If a node does not return\" in "
                  "docs/durability.md";
  CHRONIK_LOG(kWarn) << "replicas of this node (" << held_.size() << ") take no part until they have heard from nodes "
                     << membership::ListOf({awaited.begin(), awaited.end()}) << ", because " << why;
}

// The floor stays on the shard, for a replica that is not open yet.
void FloorExchange::Release(GroupId group, const raft::Floor& floor) {
  if (group == kMetaGroup) {
    if (metadata_.group() != nullptr) metadata_.group()->SetFloor(floor);
    return;
  }
  partition::ShardState& shard = context_.shards.of(group);
  shard.executor.Post([&shard, group, floor] { shard.SetFloor(group, floor); });
}

void FloorExchange::Ask(NodeId peer, std::vector<GroupId> groups) {
  if (!asked_.insert(peer).second) return;
  if (run_ == 0) run_ = context_.environment.random_seed(kMetaGroup);
  cluster::Call<LogReportsResponse>(context_.calls, peer, cluster::Method::kLogReports,
                                    LogReportsRequest{run_, std::move(groups)}, kReportTimeout,
                                    [this, peer](const Result<LogReportsResponse>& response) {
                                      asked_.erase(peer);
                                      if (!response.ok() || response->run != run_) return;
                                      for (const auto& [group, report] : response->reports) {
                                        if (held_.contains(group)) held_[group][peer] = report;
                                      }
                                    });
}

void FloorExchange::Report(NodeId asker, const std::vector<GroupId>& groups, Callback<Reports> done) {
  Reports of_metadata;
  if (std::ranges::count(groups, kMetaGroup) != 0) {
    // A node with an empty directory cannot open the log before the group has a leader, and has nothing to report.
    std::optional<raft::LogReport> report;
    if (!identity_.life().generation) report.emplace();
    if (metadata_.raft() != nullptr) report = metadata_.raft()->ReportTo(asker);
    if (report) of_metadata[kMetaGroup] = *std::move(report);
  }
  auto join = [all = std::move(of_metadata), done = std::move(done)](std::vector<Reports> parts) mutable {
    for (Reports& part : parts) all.merge(part);
    done(std::move(all));
  };
  GatherAll<Reports>(context_.shards.size(), std::move(join), [&](size_t i, Callback<Reports> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard, groups, asker](auto answer) {
      Reports found;
      for (const GroupId group : groups) {
        partition::Partition* const partition = shard.Find(group);
        auto report = partition != nullptr ? partition->replica().ReportTo(asker) : std::nullopt;
        if (report) found[group] = *std::move(report);
      }
      answer(std::move(found));
    });
  });
}

}  // namespace chronik::controller
