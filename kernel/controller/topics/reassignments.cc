// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/topics/reassignments.h"

#include <format>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/planner/datacenter_rule.h"
#include "kernel/planner/storage_rule.h"

namespace chronik::controller {
namespace {

constexpr size_t kMovesPerCommand = 1000;
constexpr std::chrono::seconds kFinishTimeout{10};

// Asks the topic rules once for each topic whose replication factor changes, with all its moves.
std::map<TopicId, Error> RefusedByRules(TopicRules& rules, const metadata::MetadataImage& image,
                                        const std::vector<model::PartitionMove>& moves) {
  std::map<TopicId, metadata::Topic> changed;
  std::map<TopicId, Error> refused;
  for (const model::PartitionMove& move : moves) {
    const metadata::TopicPtr topic = image.FindTopic(move.topic);
    const auto index = static_cast<size_t>(move.partition.value);
    if (!topic || !move.replicas || index >= topic->partitions.size()) continue;
    if (move.replicas->size() != topic->partitions[index].replicas.size())
      changed.try_emplace(move.topic, *topic).first->second.partitions[index].replicas = *move.replicas;
  }
  for (const auto& [id, after] : changed) {
    const Status allowed = rules.Check(image, moves.front().principal, image.FindTopic(id).get(), ShapeOf(after));
    if (!allowed.ok()) refused.emplace(id, allowed.error());
  }
  return refused;
}

}  // namespace

// Moves of one topic share a command, because each command costs every node a copy of the topic.
void Reassignments::Reassign(const std::vector<model::PartitionMove>& moves, Duration timeout,
                             Callback<model::Errors> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  std::map<TopicId, std::vector<Move>> by_topic;
  const std::map<TopicId, Error> refused = RefusedByRules(context_.topic_rules, *metadata_.image(), moves);
  GatherAll(moves.size(), std::move(done), [&](size_t i, Callback<std::optional<Error>> slot) {
    const model::PartitionMove& move = moves[i];
    if (const Status valid = Check(move); !valid.ok()) return slot(valid.error());
    if (move.replicas && refused.contains(move.topic)) return slot(refused.at(move.topic));
    std::vector<Move>& batch = by_topic[move.topic];
    batch.push_back({{move.partition, move.replicas.value_or(std::vector<NodeId>{})}, std::move(slot)});
    if (batch.size() == kMovesPerCommand) Propose(move.topic, std::exchange(batch, {}), timeout);
  });
  for (auto& [topic, batch] : by_topic) {
    if (!batch.empty()) Propose(topic, std::move(batch), timeout);
  }
}

// Checks only what metadata::Apply would accept.
Status Reassignments::Check(const model::PartitionMove& move) const {
  if (!move.replicas) return {};
  if (move.replicas->empty()) return Error{ErrorCode::kInvalidReplicaAssignment, "a partition needs a replica"};
  for (const NodeId node : *move.replicas) {
    const metadata::Broker* const broker = metadata_.image()->FindBroker(node);
    if (broker == nullptr || !broker->leaving) continue;
    return Error{ErrorCode::kInvalidReplicaAssignment, std::format("broker {} is being decommissioned", node.value)};
  }
  if (const metadata::TopicPtr moved = metadata_.image()->FindTopic(move.topic)) {
    const Status suits = planner::StorageRule(*metadata_.image(), moved->configs).Check(*move.replicas);
    if (!suits.ok()) return Error{ErrorCode::kInvalidReplicaAssignment, suits.error().message};
  }
  // The recovery of a partition without a leader may need an assignment that breaks the rule.
  const metadata::MetadataImage& image = *metadata_.image();
  const metadata::TopicPtr topic = image.stretched() ? image.FindTopic(move.topic) : nullptr;
  const auto index = static_cast<size_t>(move.partition.value);
  if (!topic || index >= topic->partitions.size() || !context_.state().HasLiveLeader(topic->partitions[index].group))
    return {};
  return planner::DatacenterRule(image).Check(*move.replicas, metadata::HomeOf(image, topic->configs));
}

// One invalid move fails its whole command. The moves are then proposed one by one.
void Reassignments::Propose(const TopicId& topic, std::vector<Move> moves, Duration timeout) {
  metadata::ReassignPartitions command{topic, {}};
  for (const Move& move : moves) command.partitions.push_back(move.to);
  metadata_.Propose(command, timeout,
                    [this, topic, moves = std::move(moves), timeout](const Result<metadata::Effect>& effect) mutable {
                      const bool refused = !effect.ok() && effect.error().code != ErrorCode::kTimedOut &&
                                           effect.error().code != ErrorCode::kShuttingDown;
                      for (Move& move : moves) {
                        if (!refused || moves.size() == 1) {
                          move.done(ErrorOf(effect));
                          continue;
                        }
                        std::vector<Move> alone;
                        alone.push_back(std::move(move));
                        Propose(topic, std::move(alone), timeout);
                      }
                    });
}

void Reassignments::OnSettled(const model::PartitionRef& partition, uint32_t move) {
  context_.executor.Post([this, partition, move] { Finish(partition, move); });
}

// The shard may report an earlier move than the one that the metadata has by now.
void Reassignments::Finish(const model::PartitionRef& partition, uint32_t move) {
  const metadata::TopicPtr topic = metadata_.image()->FindTopic(partition.topic);
  if (!topic) return;
  const metadata::Partition& current = topic->partitions[static_cast<size_t>(partition.partition.value)];
  if (!current.moving() || current.moves != move || !finishing_.insert(partition.group).second) return;
  metadata_.Propose(metadata::FinishReassignment{partition.topic, {partition.partition, current.replicas}, move},
                    kFinishTimeout,
                    [this, group = partition.group](const Result<metadata::Effect>&) { finishing_.erase(group); });
}

void Reassignments::OnMembersInDoubt(GroupId group, Term term) {
  context_.executor.Post([this, group, term] {
    in_doubt_[group] = term;
    ConfirmMembers();
  });
}

// One round serves all waiting leaders; after a failure they ask again. The Reconciler has posted the current members
// to their shards before the confirmation follows.
void Reassignments::ConfirmMembers() {
  if (in_doubt_.empty() || !context_.serving() || std::exchange(confirming_, true)) return;
  metadata_.CatchUp([this, waiting = std::exchange(in_doubt_, {})](const Status& caught_up) {
    confirming_ = false;
    if (!caught_up.ok()) return;
    for (const auto& leader : waiting) {
      context_.shards.Post(leader.first, [term = leader.second](partition::Partition* partition) {
        if (partition != nullptr) partition->replicas().ConfirmMembers(term);
      });
    }
    ConfirmMembers();
  });
}

}  // namespace chronik::controller
