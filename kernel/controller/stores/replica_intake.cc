// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/stores/replica_intake.h"

#include <algorithm>
#include <format>

#include "kernel/base/activity.h"
#include "kernel/partition/partition_manager.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kDecideInterval{100};
constexpr std::chrono::seconds kRoomInterval{1};
// A replica of unknown size opens after this time if its group has no leader, because a recovery may need it.
constexpr std::chrono::seconds kSizePatience{2};
constexpr std::chrono::seconds kHomelessAfter{5};     // logs that were just deleted free their space later
constexpr std::chrono::seconds kIsrTrustedAfter{30};  // it may still list the member that this one replaces

}  // namespace

void ReplicaIntake::Start(const std::vector<GroupId>& stored, std::function<void(Replicas)> deliver) {
  stored_ = {stored.begin(), stored.end()};
  deliver_ = std::move(deliver);
}

ReplicaIntake::Replicas ReplicaIntake::Filter(const std::vector<GroupId>& removed, Replicas assigned) {
  const std::set<GroupId> stored = std::exchange(stored_, {});
  if (!context_.settings.clustered()) return assigned;
  for (const GroupId group : removed) {
    admitted_.erase(group);
    waiting_.erase(group);
    copies_.erase(group);
  }
  const Instant now = context_.executor.Now();
  Replicas passed;
  bool arrived = false;
  for (model::LocalReplica& replica : assigned) {
    const GroupId group = replica.ref.group;
    if (!replica.founders.empty() || admitted_.contains(group)) {
      passed.push_back(std::move(replica));
      continue;
    }
    arrived = true;
    waiting_.try_emplace(group, Waiting{{}, now}).first->second.replica = std::move(replica);
    if (stored.contains(group)) Admit(group, {now}, passed);
  }
  if (arrived && !measuring_) Schedule(Duration(0));
  return passed;
}

void ReplicaIntake::Admit(GroupId group, Copy copy, Replicas& out) {
  out.push_back(std::move(waiting_.extract(group).mapped().replica));
  admitted_.insert(group);
  copies_[group] = copy;
}

void ReplicaIntake::Schedule(Duration delay) {
  timer_.Start(delay, [this] { Measure(); });
}

// The disks are measured after the copies, so that bytes which arrive meanwhile count twice and not never.
void ReplicaIntake::Measure() {
  NameActivity("replica_intake");
  if (context_.stores.loading()) return Schedule(kDecideInterval);
  DeliverStored();
  std::vector<GroupId> groups;
  groups.reserve(waiting_.size() + copies_.size());
  for (const auto& [group, waiting] : waiting_) groups.push_back(group);
  for (const auto& [group, copy] : copies_) groups.push_back(group);
  measuring_ = true;
  sizes_.AskPeers(groups, [this, groups](const model::ReplicaSizes& theirs) {
    if (!context_.serving()) return;
    sizes_.AskShards(groups, [this, theirs](const model::ReplicaSizes& own) {
      if (context_.serving()) context_.stores.Refresh([this, theirs, own] { Decide(theirs, own); });
    });
  });
}

// A member that has a log in another store than the default one may be a voter already.
void ReplicaIntake::DeliverStored() {
  const stores::StoreSet& stores = context_.stores;
  Replicas stored;
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto& [group, waiting] = *next++;
    const size_t home = stores.HomeOf(group);
    if (home != stores::kDefaultStore &&
        stores.catalog().at(stores.members()[home].name).logs.at(group) >= waiting.replica.self.generation())
      Admit(group, {waiting.since}, stored);
  }
  deliver_(std::move(stored));
}

void ReplicaIntake::ReserveForCopies(const model::ReplicaSizes& theirs, const model::ReplicaSizes& own) {
  std::map<GroupId, stores::StoreSet::Reservation> reservations;
  for (auto next = copies_.begin(); next != copies_.end();) {
    auto& [group, copy] = *next;
    const bool open = own.contains(group);
    if (open) copy.store.reset();
    if (theirs.contains(group)) copy.bytes = theirs.at(group);
    const uint64_t missing = copy.bytes - std::min(copy.bytes, open ? own.at(group) : 0);
    const bool in_sync = context_.executor.Now() - copy.since > kIsrTrustedAfter &&
                         std::ranges::count(context_.state().in_sync(group), context_.self()) != 0;
    if (open && (in_sync || (theirs.contains(group) && missing == 0))) {
      next = copies_.erase(next);
    } else {
      reservations[group] = {copy.store.value_or(context_.stores.HomeOf(group)), missing};
      ++next;
    }
  }
  context_.stores.Reserve(std::move(reservations));
}

stores::Placement ReplicaIntake::CurrentPlacement() const {
  std::vector<stores::Candidate> stores = context_.stores.Candidates();
  stores[move_.store].reserved_bytes += move_.bytes;
  return {std::move(stores), context_.settings.balancer.disk_high_percent};
}

// Internal topics stay in the default store, and a replica without a source may be needed for a recovery.
const stores::StoreSet::Member* ReplicaIntake::StoreAwaitedBy(const Waiting& waiting) const {
  if (partition::NeedOf(waiting.replica).internal || waiting.bytes.value_or(0) == 0) return nullptr;
  return context_.stores.FindUnclaimedStore(waiting.replica.storage_class);
}

bool ReplicaIntake::MayDecide(const Waiting& waiting) const {
  const GroupId group = waiting.replica.ref.group;
  if (context_.stores.AwaitsStore(waiting.replica.storage_class)) return false;
  if (waiting.bytes || sizes_.SourcesOf(group).empty()) return true;
  const bool led = context_.state().connected.contains(context_.state().leader(group).leader);
  return !led && context_.executor.Now() - waiting.since >= kSizePatience;
}

void ReplicaIntake::Decide(const model::ReplicaSizes& theirs, const model::ReplicaSizes& own) {
  if (!context_.serving()) return;
  measuring_ = false;
  ReserveForCopies(theirs, own);
  std::vector<std::pair<uint64_t, GroupId>> by_size;
  for (auto& [group, waiting] : waiting_) {
    if (theirs.contains(group)) waiting.bytes = theirs.at(group);
    // The only member of a partition whose other holders are gone has nothing to copy.
    if (waiting.replica.members.size() == 1 && sizes_.SourcesOf(group).empty()) waiting.bytes = 0;
    if (MayDecide(waiting)) by_size.emplace_back(waiting.bytes.value_or(0), group);
  }
  std::ranges::sort(by_size, std::greater{});
  const Instant now = context_.executor.Now();
  stores::Placement placement = CurrentPlacement();
  Replicas admitted;
  for (const auto& [bytes, group] : by_size) {
    Waiting& waiting = waiting_.at(group);
    const stores::Need need = context_.stores.Complete(group, partition::NeedOf(waiting.replica));
    if (const auto store = StoreAwaitedBy(waiting) == nullptr ? placement.Reserve(need, bytes) : std::nullopt) {
      Admit(group, {now, store, bytes}, admitted);
    } else if (!waiting.refused_since) {
      waiting.refused_since = now;
    }
  }
  ReserveForCopies(theirs, own);
  deliver_(std::move(admitted));
  if (!waiting_.empty() || !copies_.empty()) Schedule(deciding() ? kDecideInterval : kRoomInterval);
}

// --- reports

bool ReplicaIntake::deciding() const {
  return std::ranges::any_of(waiting_, [](const auto& one) { return !one.second.refused_since; });
}

model::ReplicaSizes ReplicaIntake::homeless() const {
  model::ReplicaSizes some;
  for (const auto& [group, waiting] : waiting_) {
    const bool due = waiting.refused_since && context_.executor.Now() - *waiting.refused_since >= kHomelessAfter;
    if (due) some[group] = waiting.bytes.value_or(0);
  }
  return some;
}

std::string ReplicaIntake::obstacle() const {
  const auto is_refused = [](const auto& one) { return one.second.refused_since.has_value(); };
  const auto first = std::ranges::find_if(waiting_, is_refused);
  if (first == waiting_.end()) return {};
  const model::LocalReplica& replica = first->second.replica;
  const bool online = CurrentPlacement().Choose(partition::NeedOf(replica)).has_value();
  std::string awaited = online ? "room" : "a store that is online";
  if (const stores::StoreSet::Member* const store = StoreAwaitedBy(first->second))
    awaited = "the repair or replacement of store '" + store->name + "'";
  return std::format("{} new replicas wait for {}, such as {}-{} in a store of class '{}'",
                     std::ranges::count_if(waiting_, is_refused), awaited, replica.topic, replica.ref.partition.value,
                     replica.storage_class);
}

void ReplicaIntake::CountWaiting(model::StoreReports& reports) const {
  for (const auto& [group, waiting] : waiting_) {
    const auto store = std::ranges::find(reports, waiting.replica.storage_class, &model::StoreReport::storage_class);
    ++(store != reports.end() ? *store : reports.front()).waiting;
  }
}

}  // namespace chronik::controller
