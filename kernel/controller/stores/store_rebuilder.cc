// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/stores/store_rebuilder.h"

#include <format>

#include "kernel/base/gather.h"
#include "kernel/base/invariant.h"
#include "kernel/base/log.h"
#include "kernel/controller/stores/store_mover.h"
#include "kernel/metadata/storage_class.h"
#include "kernel/model/topic_requests.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kRenewReplicasTimeout{10};
constexpr std::chrono::seconds kRebuildPause{3};
// A hung store is made to fail, because its replicas could not close otherwise.
constexpr const char* kGivenUpWhileHung = "it was given up while it hung";

std::string NameOfLog(const metadata::MetadataImage& image, GroupId group) {
  const auto place = image.FindGroup(group);
  if (!place) return std::format("group {}", group.value);
  return std::format("{}-{}", image.FindTopic(place->topic)->name, place->partition.value);
}

Error Refuse(const stores::StoreSet::Member& member, const std::string& why) {
  return {ErrorCode::kPolicyViolation, std::format("store '{}' {}", member.name, why)};
}

Status AcceptLoss(const stores::StoreSet::Member& member, const std::string& loss, bool accepted) {
  if (loss.empty()) return {};
  if (!accepted) return Refuse(member, loss + ". To go on, say accept_loss (--accept-loss)");
  CHRONIK_LOG(kWarn) << "an operator accepts this loss: store '" << member.name << "' " << loss;
  return {};
}

// Unless an operator accepts a loss, a replica is given up only if the others have proven a majority. The same holds
// for the deletion of a log, except for a leftover copy, which only a catalog that is not behind the store can
// recognize.
void CheckLosesNothing(const stores::Replacement& plan, const std::set<GroupId>& proven,
                       const stores::StoreSet::Member& member, const stores::CatalogEntry& entry) {
  for (const GroupId group : plan.renewed)
    CHRONIK_CHECK(proven.contains(group)) << "group " << group << " may have no majority without this replica";
  const bool knows_leftovers = member.state == model::StoreState::kOld && !stores::IsAhead(member.label, entry.label);
  for (const GroupId group : plan.deleted) {
    CHRONIK_CHECK(proven.contains(group) || knows_leftovers)
        << "store '" << member.name << "' may have the only log of group " << group;
  }
}

}  // namespace

StoreRebuilder::LostReplicas StoreRebuilder::ReplicasOf(size_t store) const {
  const metadata::MetadataImage& image = *context_.state().image;
  LostReplicas replicas;
  for (const auto& [group, generation] : context_.stores.catalog().at(context_.stores.members()[store].name).logs) {
    const auto place = image.FindGroup(group);
    if (!place) continue;
    const metadata::TopicPtr topic = image.FindTopic(place->topic);
    const metadata::Partition& partition = topic->partitions[place->partition.value];
    const ReplicaId member = image.MemberOf(partition, context_.self());
    if (planner::IsHeldBy(partition, context_.self()) && member.generation() <= generation)
      replicas[group] = {topic, place->partition, member};
  }
  return replicas;
}

// --- without an operator

StoreRebuilder::LostReplicas StoreRebuilder::OverdueReplicas() const {
  LostReplicas all;
  if (!context_.serving() || !context_.stores.loaded() || !MayRebalance(context_)) return all;
  for (size_t i = 1; i < context_.stores.members().size(); ++i) {
    const stores::StoreSet::Member& member = context_.stores.members()[i];
    const Duration patience = member.state == model::StoreState::kStarting ? stores::kStartPatience : Duration(0);
    if (!model::IsReadable(member.state) && !member.replacing &&
        context_.executor.Now() - member.since >= patience + context_.settings.balancer.dead_node_timeout)
      all.merge(ReplicasOf(i));
  }
  return all;
}

void StoreRebuilder::Tick() {
  if (!next_attempt_ || context_.executor.Now() < *next_attempt_ || intake_.deciding()) return;
  std::vector<GroupId> groups;
  for (const auto& [group, lost] : OverdueReplicas()) {
    if (context_.state().HasLiveLeader(group)) groups.push_back(group);
  }
  if (groups.empty()) return homeless_.clear();
  next_attempt_.reset();
  majorities_.Run(std::move(groups), [this](const std::set<GroupId>& proven) {
    sizes_.AskPeers({proven.begin(), proven.end()}, [this, proven](model::ReplicaSizes sizes) {
      // A group that a peer adds to its response has no proof.
      std::erase_if(sizes, [&](const auto& size) { return !proven.contains(size.first); });
      RebuildWhatFits(sizes);
    });
  });
}

// A replica that fits nowhere keeps its place, so that it serves again if its disk returns. So does one that only a
// drained store would take.
void StoreRebuilder::RebuildWhatFits(const model::ReplicaSizes& sizes) {
  const LostReplicas replicas = OverdueReplicas();
  std::vector<GroupId> groups;
  for (const auto& [group, bytes] : sizes) {
    if (replicas.contains(group)) groups.push_back(group);
  }
  std::ranges::stable_sort(groups, std::greater{}, [&](GroupId group) { return sizes.at(group); });
  stores::Placement placement = intake_.CurrentPlacement();
  std::vector<GroupId> fitting;
  homeless_.clear();
  for (const GroupId group : groups) {
    const stores::Need need =
        context_.stores.Complete(group, {metadata::StorageClassOf(replicas.at(group).topic->configs)});
    const std::optional<size_t> store = placement.Choose(need, sizes.at(group));
    const bool is_drained = store && context_.stores.catalog().at(context_.stores.members()[*store].name).draining;
    if (!is_drained && placement.Reserve(need, sizes.at(group))) {
      fitting.push_back(group);
    } else {
      homeless_[group] = sizes.at(group);
    }
  }
  Renew(replicas, fitting, [this](const Status&) { next_attempt_ = context_.executor.Now() + kRebuildPause; });
}

// --- for operators

Status StoreRebuilder::CheckReplace(size_t store) const {
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  if (!context_.serving()) return ShuttingDown();
  if (store == stores::kDefaultStore)
    return Refuse(member, "holds the metadata, and is replaced only with the whole node");
  if (model::IsReadable(member.state)) return Refuse(member, "can be read; drain it instead");
  const std::string owner = stores::OwnerOf(context_.stores.catalog(), member.label);
  if (owner.empty() || owner == member.name) return {};
  return Refuse(member, "has the data of store '" + owner + "'; correct the names or the directories");
}

stores::ReplacedStore StoreRebuilder::Describe(size_t store, const std::set<GroupId>& proven) const {
  const metadata::MetadataImage& image = *context_.state().image;
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  const stores::CatalogEntry& entry = context_.stores.catalog().at(member.name);
  const LostReplicas replicas = ReplicasOf(store);
  std::set<GroupId> groups = member.logs;
  for (const auto& [group, lost] : replicas) groups.insert(group);
  stores::ReplacedStore described{member.state, stores::IsAhead(member.label, entry.label)};
  for (const GroupId group : groups) {
    if (member.state == model::StoreState::kOld && entry.set_aside.contains(group)) continue;
    described.logs.push_back({group, NameOfLog(image, group), replicas.contains(group), member.logs.contains(group),
                              proven.contains(group)});
  }
  return described;
}

void StoreRebuilder::Replace(size_t store, bool accept_loss, Callback<Status> done) {
  if (const Status allowed = CheckReplace(store); !allowed.ok()) return done(allowed);
  if (context_.stores.members()[store].replacing)
    return done(Error{ErrorCode::kOverloaded, "the store is being replaced"});
  context_.stores.SetReplacing(store, true);
  Callback<Status> finish = [this, store, done = std::move(done)](const Status& status) mutable {
    context_.stores.SetReplacing(store, false);
    done(status);
  };
  std::vector<GroupId> groups;
  for (const stores::ReplacedStore::Log& log : Describe(store, {}).logs) groups.push_back(log.group);
  majorities_.Run(std::move(groups), [=, this, finish = std::move(finish)](const std::set<GroupId>& proven) mutable {
    CarryOut(store, proven, accept_loss, std::move(finish));
  });
}

void StoreRebuilder::CarryOut(size_t store, const std::set<GroupId>& proven, bool accept_loss, Callback<Status> done) {
  using enum model::StoreState;
  if (const Status allowed = CheckReplace(store); !allowed.ok()) return done(allowed);
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  const stores::Replacement plan = stores::PlanReplacement(Describe(store, proven));
  if (const Status accepted = AcceptLoss(member, plan.loss, accept_loss); !accepted.ok()) return done(accepted);
  if (!accept_loss) CheckLosesNothing(plan, proven, member, context_.stores.catalog().at(member.name));
  auto adopt = [this, store, plan, &member, state = member.state,
                done = std::move(done)](const Status& renewed) mutable {
    const bool has_started = member.state == state && (state == kEmpty || state == kOld || state == kForeign);
    if (!renewed.ok() || !has_started) return done(renewed);
    context_.serving() ? context_.stores.Adopt(store, plan, std::move(done)) : done(ShuttingDown());
  };
  if (member.state == kHung) context_.stores.Fail(store, kGivenUpWhileHung);
  Renew(ReplicasOf(store), plan.renewed, std::move(adopt));
}

void StoreRebuilder::Purge(size_t store, bool accept_loss, Callback<Status> done) {
  const stores::StoreSet::Member& member = context_.stores.members()[store];
  std::vector<std::string> names;
  for (const GroupId group : context_.stores.catalog().at(member.name).set_aside)
    names.push_back(std::to_string(group.value));
  if (names.empty()) return done({});
  if (!model::IsReadable(member.state)) return done(Refuse(member, std::string("is ") + NameOf(member.state)));
  const std::string loss = "has set aside the logs of groups " + stores::ListNames(names) + "; they would be deleted";
  const Status accepted = AcceptLoss(member, loss, accept_loss);
  accepted.ok() ? context_.stores.DeleteSetAside(store, std::move(done)) : done(accepted);
}

void StoreRebuilder::Renew(const LostReplicas& replicas, const std::vector<GroupId>& groups, Callback<Status> done) {
  std::map<size_t, size_t> by_store;
  std::vector<metadata::RenewReplicas> commands;
  for (const GroupId group : std::set(groups.begin(), groups.end())) {
    const Lost& lost = replicas.at(group);
    if (commands.empty() || commands.back().id != lost.topic->id) commands.push_back({lost.topic->id, {}});
    commands.back().members[lost.partition] = lost.member;
    const size_t home = context_.stores.HomeOf(group);
    CHRONIK_CHECK(!model::IsReadable(context_.stores.members()[home].state))
        << "the replica of group " << group << " would be given up although its store can be read";
    ++by_store[home];
  }
  for (const auto& [store, count] : by_store) {
    const stores::StoreSet::Member& member = context_.stores.members()[store];
    CHRONIK_LOG(kWarn) << "store '" << member.name << "' is " << NameOf(member.state) << ": " << count
                       << " replicas are given up, and copied anew";
    if (member.state == model::StoreState::kHung) context_.stores.Fail(store, kGivenUpWhileHung);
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
