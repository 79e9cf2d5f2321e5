// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/oracle.h"

#include <algorithm>
#include <utility>

#include "kernel/raft/quorum.h"

namespace chronik::sim::brokers {
namespace {

const broker::ClusterView& ViewOf(Node& node, ShardId shard = ShardId(0)) { return node.broker().on(shard).cluster; }

template <class Visit>
void ForEachPartition(const metadata::MetadataImage& image, Visit visit) {
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) visit(partition);
  });
}

raft::EntryId LastEntryOf(const raft::RaftGroup& raft) {
  return {raft.last_index(), raft.TermAt(raft.last_index()).value_or(Term(0))};
}

std::string Describe(size_t slot, GroupId group) {
  return "broker " + std::to_string(slot + 1) + ", group " + std::to_string(group.value) + ": ";
}

}  // namespace

const replica::Replica* Oracle::ReplicaAt(size_t slot, GroupId group) {
  const replica::Replica* const replica =
      c_.serving(slot) != nullptr ? c_.serving(slot)->broker().replica(group) : nullptr;
  return replica != nullptr && replica->raft() != nullptr ? replica : nullptr;
}

// A view may be old, so a replica is judged only if it is still the member that the view knows.
void Oracle::CheckInSync() {
  const metadata::ImagePtr newest = c_.NewestImage();
  for (size_t slot = 0; newest && slot < c_.size(); ++slot) {
    if (c_.serving(slot) == nullptr) continue;
    const broker::ClusterView& view = ViewOf(*c_.serving(slot));
    ForEachPartition(*newest, [&](const metadata::Partition& partition) {
      if (partition.moves != 0) return;
      const Term epoch(static_cast<uint64_t>(view.leader(partition.group).epoch));
      for (const NodeId node : view.in_sync(partition.group)) {
        const replica::Replica* const replica = ReplicaAt(node.value - 1, partition.group);
        if (replica == nullptr ||
            c_.serving(node.value - 1)->life().generation != view.image()->ReplicaOf(node).generation())
          continue;
        if (LastEntryOf(*replica->raft()).term < epoch)
          c_.Violate("ISR: " + Describe(slot, partition.group) + "broker " + std::to_string(node.value) +
                     " lacks committed entries");
      }
    });
  }
}

void Oracle::CheckSafeToStop(size_t slot) {
  const metadata::ImagePtr image = c_.NewestImage();
  const auto check = [&](GroupId group, const metadata::Partition* partition) {
    const replica::Replica* const replica = ReplicaAt(slot, group);
    const auto stays = [&](ReplicaId voter) {
      const ReplicaId present =
          partition != nullptr ? image->MemberOf(*partition, voter.node()) : image->ReplicaOf(voter.node());
      return voter == present && voter.node() != NodeId(slot + 1);
    };
    // Only a leader is sure to have the group's newest configuration.
    for (size_t other = 0; replica != nullptr && other < c_.size(); ++other) {
      const replica::Replica* const leader = ReplicaAt(other, group);
      if (leader == nullptr || !leader->is_ready() || leader->soft_state().term < replica->soft_state().term) continue;
      if (!raft::QuorumHolds(leader->raft()->configuration(), stays))
        c_.Violate("safe-to-stop: " + Describe(slot, group) + "no majority would be left");
    }
  };
  check(kMetaGroup, nullptr);
  ForEachPartition(*image, [&](const metadata::Partition& partition) { check(partition.group, &partition); });
}

std::string Oracle::WhyViewsDiffer() {
  std::string why = WhyHealthDiffers();
  const metadata::ImagePtr image = c_.NewestImage();
  ForEachPartition(*image, [&](const metadata::Partition& partition) {
    if (why.empty()) why = WhyViewsDiffer(*image, partition);
  });
  return why;
}

std::string Oracle::WhyViewsDiffer(const metadata::MetadataImage& image, const metadata::Partition& partition) {
  NodeId leader;
  std::vector<NodeId> in_sync;
  for (const NodeId node : partition.replicas) {
    const replica::Replica* const replica = ReplicaAt(node.value - 1, partition.group);
    if (replica == nullptr) continue;
    in_sync.push_back(node);
    if (replica->is_ready()) leader = node;
  }
  std::sort(in_sync.begin(), in_sync.end());
  if (leader == NodeId(0)) in_sync.clear();
  for (const metadata::Broker& broker : image.Brokers()) {
    const size_t slot = broker.id.value - 1;
    for (uint32_t shard = 0; c_.serving(slot) != nullptr && shard < kShards; ++shard) {
      const broker::ClusterView& view = ViewOf(*c_.serving(slot), ShardId(shard));
      if (view.leader(partition.group).leader != leader)
        return Describe(slot, partition.group) + "it names the wrong leader";
      if (view.in_sync(partition.group) != in_sync) return Describe(slot, partition.group) + "it names the wrong ISR";
    }
  }
  return {};
}

std::string Oracle::WhyUnbalanced(bool may_stay_uneven) {
  const std::optional<model::BalanceReport> report = std::exchange(balance_, std::nullopt);
  using Answer = Result<model::BalanceReport>;
  caller_.Call<Answer>(
      0, ShardId(0), std::chrono::seconds(1),
      [](Node& node, ShardId, auto answer) { broker::Command(node.broker(), &balancer::Balancer::Describe, answer); },
      [this](const Answer* answer) {
        if (answer != nullptr && answer->ok()) balance_ = **answer;
      });
  if (!report) return "the balance is not reported";
  const std::string state = report->state;
  if (state == "blocked" && report->pinned > 0) {  // pins excuse nothing
    caller_.Call<Status>(
        0, ShardId(0), std::chrono::seconds(1),
        [](Node& node, ShardId, auto answer) {
          broker::Command(node.broker(), &balancer::Balancer::Unpin, "", std::chrono::seconds(1), answer);
        },
        [](const Status*) {});
    return "partitions are pinned";
  }
  if (state == "balanced" || (state == "blocked" && may_stay_uneven)) return {};
  return "the balancer is " + state + (report->obstacles.empty() ? "" : ": " + report->obstacles.front().message);
}

std::string Oracle::WhyHealthDiffers() {
  const auto answers = std::exchange(health_, {});
  bool all_up = true;
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    all_up = all_up && c_.serving(slot) != nullptr;
    Inquire(caller_, slot, Question::kHealth, [this, slot](const Reasons* reasons) {
      if (reasons == nullptr) return;
      std::string& text = health_[slot].emplace();
      for (const admin::Reason& reason : *reasons)
        text += std::string(reason.kind) + " " + reason.topic + ": " + reason.message + "; ";
    });
  }
  const std::string* first = nullptr;
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    if (c_.serving(slot) == nullptr) continue;
    const std::string name = "broker " + std::to_string(slot + 1);
    if (!answers[slot]) return name + " does not report its health";
    if (first == nullptr) first = &*answers[slot];
    if (answers[slot]->empty() != all_up || *answers[slot] != *first)
      return name + " reports '" + *answers[slot] + "', the first one '" + *first + "'";
  }
  return {};
}

}  // namespace chronik::sim::brokers
