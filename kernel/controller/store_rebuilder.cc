// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/store_rebuilder.h"

#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/controller/store_mover.h"
#include "kernel/metadata/storage_class.h"
#include "kernel/model/topic_requests.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kRenewReplicasTimeout{10};

bool GoesOnWithout(const ClusterState& state, const metadata::Partition& partition) {
  const std::vector<NodeId> in_sync = state.in_sync(partition.group);
  const auto has_majority = [&](const std::vector<NodeId>& voters) {
    const auto is_left = [&](NodeId node) {
      return node != state.self && state.IsAlive(node) && std::ranges::count(in_sync, node) != 0;
    };
    return voters.empty() || 2 * std::ranges::count_if(voters, is_left) > std::ssize(voters);
  };
  return state.HasLiveLeader(partition.group) && has_majority(partition.Voters()) &&
         has_majority(partition.PreviousVoters());
}

}  // namespace

std::vector<StoreRebuilder::Lost> StoreRebuilder::ReplicasOf(size_t store) const {
  const metadata::MetadataImage& image = *context_.state().image;
  std::vector<Lost> replicas;
  for (const auto& [group, generation] : context_.stores.catalog().at(context_.stores.members()[store].name).logs) {
    const auto place = image.FindGroup(group);
    if (!place) continue;
    const metadata::TopicPtr topic = image.FindTopic(place->topic);
    const metadata::Partition& partition = topic->partitions[place->partition.value];
    const ReplicaId member = image.MemberOf(partition, context_.self());
    if (planner::IsHeldBy(partition, context_.self()) && member.generation() <= generation)
      replicas.push_back({topic, place->partition, member, GoesOnWithout(context_.state(), partition)});
  }
  return replicas;
}

void StoreRebuilder::Tick() {
  if (!context_.stores.loaded() || !MayRebalance(context_)) return;
  for (size_t i = 1; i < context_.stores.members().size() && !renewing_; ++i) {
    const stores::StoreSet::Member& member = context_.stores.members()[i];
    const Duration patience = member.state == model::StoreState::kStarting ? stores::kStartPatience : Duration(0);
    if (model::IsReadable(member.state) ||
        context_.executor.Now() - member.since < patience + context_.settings.balancer.dead_node_timeout)
      continue;
    const stores::Placement placement(context_.stores.Candidates(), context_.settings.balancer.disk_high_percent);
    std::vector<Lost> replicas = ReplicasOf(i);
    std::erase_if(replicas, [&](const Lost& lost) {
      const auto target = placement.Choose({metadata::StorageClassOf(lost.topic->configs)});
      return !lost.has_majority || !target || context_.stores.members()[*target].state != model::StoreState::kOnline;
    });
    if (replicas.empty()) continue;
    renewing_ = true;
    Renew(i, replicas, [this](const Status&) { renewing_ = false; });
  }
}

Status StoreRebuilder::CheckReplace(size_t store, const std::vector<Lost>& replicas, bool accept_loss) const {
  using enum model::StoreState;
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  const auto refuse = [&](const std::string& why) {
    return Error{ErrorCode::kPolicyViolation, "store '" + member.name + "' " + why};
  };
  if (store == stores::kDefaultStore) return refuse("holds the metadata, and is replaced only with the whole node");
  if (model::IsReadable(member.state)) return refuse("can be read; drain it instead");
  const std::string owner = stores::OwnerOf(context_.stores.catalog(), member.label);
  if (!owner.empty() && owner != member.name)
    return refuse("has the data of store '" + owner + "'; correct the names or the directories");
  if (accept_loss) return {};
  if (member.state == kForeign)
    return refuse(
        "has " + std::to_string(member.logs.size()) + " logs that this node does not know, and lacks " +
        std::to_string(std::ranges::count(replicas, false, &Lost::has_majority)) +
        " replicas whose partitions have no majority without them. To give up both, say accept_loss (--accept-loss)");
  const auto needed = std::ranges::find(replicas, false, &Lost::has_majority);
  if (needed == replicas.end()) return {};
  return refuse("has " + std::to_string(std::ranges::count(replicas, false, &Lost::has_majority)) +
                " replicas whose partitions have no majority without them, such as " + needed->topic->name + "-" +
                std::to_string(needed->partition.value) + ". To " +
                (member.state == kOld ? "go on with their old logs" : "give up their records") +
                ", say accept_loss (--accept-loss)");
}

void StoreRebuilder::Replace(size_t store, bool accept_loss, Callback<Status> done) {
  using enum model::StoreState;
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  std::vector<Lost> replicas = ReplicasOf(store);
  if (const Status allowed = CheckReplace(store, replicas, accept_loss); !allowed.ok()) return done(allowed);
  std::vector<GroupId> kept;
  std::erase_if(replicas, [&](const Lost& lost) {
    const GroupId group = lost.topic->partitions[lost.partition.value].group;
    if (member.state != kOld || lost.has_majority || !member.logs.contains(group)) return false;
    kept.push_back(group);
    return true;
  });
  auto adopt = [this, store, kept, &member, state = member.state,
                done = std::move(done)](const Status& renewed) mutable {
    const bool has_started = member.state == state && (state == kEmpty || state == kOld || state == kForeign);
    if (!renewed.ok() || !has_started || !context_.serving()) return done(renewed);
    context_.stores.Adopt(store, kept, std::move(done));
  };
  Renew(store, replicas, std::move(adopt));
}

void StoreRebuilder::Renew(size_t store, const std::vector<Lost>& replicas, Callback<Status> done) {
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  CHRONIK_LOG(kWarn) << "store '" << member.name << "' is " << NameOf(member.state) << ": " << replicas.size()
                     << " replicas are given up, and copied anew";
  // They could not close otherwise.
  if (member.state == model::StoreState::kHung) context_.stores.Fail(store, "it was given up while it hung");
  std::vector<metadata::RenewReplicas> commands;
  for (const Lost& lost : replicas) {
    if (commands.empty() || commands.back().id != lost.topic->id) commands.push_back({lost.topic->id, {}});
    commands.back().members[lost.partition] = lost.member;
  }
  auto finish = [done = std::move(done)](const model::Errors& errors) mutable {
    const auto failed = std::ranges::find_if(errors, [](const auto& error) { return error.has_value(); });
    done(failed != errors.end() ? Status(**failed) : Status());
  };
  GatherAll<std::optional<Error>>(commands.size(), std::move(finish), [&](size_t i, auto slot) {
    metadata_.Propose(commands[i], kRenewReplicasTimeout, ToError<metadata::Effect>(std::move(slot)));
  });
}

}  // namespace chronik::controller
