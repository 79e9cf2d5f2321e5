// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/store_set.h"

#include <algorithm>
#include <format>

#include "kernel/base/gather.h"
#include "kernel/base/invariant.h"
#include "kernel/base/log.h"

namespace chronik::stores {
namespace {

using enum model::StoreState;

static_assert(log::LogStore::kOldestClusterVersion == metadata::kOldestClusterVersion);

constexpr uint64_t kTermsAfterOldLog = 1 << 16;  // see archive::kTermsBetweenBranches

bool IsRunning(model::StoreState state) { return model::IsReadable(state) || state == kHung; }

Error Stopping() { return {ErrorCode::kShuttingDown, "the broker is stopping"}; }

void Ignore(const Status& /*status*/) {}

Status FirstFailure(const std::vector<Status>& all) {
  const auto failed = std::ranges::find(all, false, &Status::ok);
  return failed != all.end() ? *failed : Status();
}

size_t CountStoresNaming(const Catalog& catalog, GroupId group) {
  return std::ranges::count_if(catalog, [group](const auto& store) { return store.second.logs.contains(group); });
}

// A copy may be deleted only if the catalog has the log elsewhere, durably, and does not keep the copy for an operator.
void CheckIsSecondCopy(const StoreSet& set, size_t store, GroupId group) {
  const StoreSet::Member& member = set.members()[store];
  const CatalogEntry& entry = set.catalog().at(member.name);
  const bool is_the_log =
      store == kDefaultStore ? CountStoresNaming(set.catalog(), group) == 0 : entry.logs.contains(group);
  CHRONIK_CHECK(!is_the_log && !member.leaving.contains(group) && !entry.set_aside.contains(group))
      << "store '" << member.name << "' may have the only log of group " << group;
}

}  // namespace

StoreSet::StoreSet(std::vector<StoreOptions> stores, std::vector<Executor*> shards, uint32_t high_percent)
    : shards_(std::move(shards)), executor_(*shards_.front()), high_percent_(high_percent) {
  for (size_t i = 0; i < stores.size(); ++i) {
    Member& member = members_.emplace_back(Member{stores[i].name});
    member.store = std::make_unique<Store>(i, std::move(stores[i]), shards_);
    member.record = std::make_unique<Record>(*member.store, [this, i] {
      return i == kDefaultStore ? EncodeCatalog(catalog_) : EncodeLabel(members_[i].label);
    });
  }
  members_.front().state = kOnline;
  default_store_ = members_.front().store.get();
}

// --- starting and stopping

void StoreSet::Start(const std::vector<GroupId>& stored, Hooks hooks) {
  hooks_ = std::move(hooks);
  const bool has_catalog = std::ranges::count(stored, kRecordGroup) != 0;
  plain_ = members_.size() == 1 && !has_catalog;
  if (plain_) return;
  members_.front().logs = {stored.begin(), stored.end()};
  Measure(kDefaultStore);
  for (size_t i = 1; i < members_.size(); ++i)
    SetState(i, kStarting, "it is recovering its logs, or its disk does not answer");
  members_.front().record->Open([this](const Result<Bytes>& stored) { OnCatalog(stored); });
}

void StoreSet::ShareClusterVersion() {
  const uint32_t version = default_store_->log().cluster_version();
  for (const Member& member : members_) {
    if (!stopped_ && member.store && version > member.store->log().cluster_version())
      member.store->SetClusterVersion(version);
  }
}

void StoreSet::OnCatalog(const Result<Bytes>& stored) {
  if (stopped_) return;
  Result<Catalog> catalog = stored.ok() ? DecodeCatalog(*stored) : stored.error();
  if (!catalog.ok())
    return hooks_.on_fatal({catalog.error().code, "the catalog of the stores: " + catalog.error().message});
  catalog_ = *std::move(catalog);
  for (size_t i = 1; i < members_.size(); ++i)
    members_[i].store->Start(default_store_->log().cluster_version(), KnownLabel(catalog_, members_[i].name),
                             [this, i](const auto& groups) { OnStarted(i, groups); });
  std::erase_if(catalog_, [this](const auto& known) {
    return known.second.logs.empty() && known.second.set_aside.empty() &&
           std::ranges::count(members_, known.first, &Member::name) == 0;
  });
  for (const auto& [name, entry] : catalog_) {
    if (std::ranges::count(members_, name, &Member::name) == 0)
      members_.push_back({.name = name,
                          .state = kMissing,
                          .detail = "it has replicas, but is not configured",
                          .since = executor_.Now()});
  }
  for (size_t i = 0; i < members_.size(); ++i) EntryOf(i);
  loaded_ = true;
  Resume();
}

void StoreSet::OnStarted(size_t store, const Result<std::vector<GroupId>>& groups) {
  if (stopped_) return;
  if (!groups.ok()) return Fail(store, groups.error().message);
  Member& member = members_[store];
  member.logs = {groups->begin(), groups->end()};
  member.logs.erase(kRecordGroup);
  Measure(store);
  member.record->Open([this, store](const Result<Bytes>& stored) { OnLabel(store, stored); });
}

// A known store also serves if it is too full for its stamp, so that something can be deleted.
void StoreSet::OnLabel(size_t store, const Result<Bytes>& stored) {
  const Result<Label> label = stored.ok() ? DecodeLabel(*stored) : stored.error();
  if (!label.ok()) return Fail(store, label.error().message);
  Member& member = members_[store];
  member.label = *label;
  const Verdict verdict = JudgeStore(catalog_, member.name, *label, !member.logs.empty());
  if (verdict.state != kOnline) return SetState(store, verdict.state, verdict.detail);
  const auto serve = [this, store](const Status& stamped) {
    const bool usable = stamped.ok() || (stamped.error().code == ErrorCode::kNoSpace && EntryOf(store).label.id != 0);
    usable ? SetState(store, kOnline) : Fail(store, stamped.error().message);
  };
  // After a crash between the two writes of a stamp, the next stamp only repeats the label that was found. A second one
  // is then needed to tell the store from a copy that was made before this start.
  const bool repeats = label->stamp > EntryOf(store).label.stamp;
  Stamp(store, [this, store, repeats, serve](const Status& stamped) {
    stamped.ok() && repeats ? Stamp(store, serve) : serve(stamped);
  });
}

void StoreSet::Stop() {
  stopped_ = true;
  for (size_t i = 0; i < members_.size(); ++i) {
    if (members_[i].record) members_[i].record->Stop();
    if (i != kDefaultStore && members_[i].state == kHung) Fail(i, members_[i].detail);
  }
  Resume();
}

// --- states

void StoreSet::Tick() {
  for (size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    if (!IsRunning(member.state)) continue;
    Measure(i);
    if (i == kDefaultStore) continue;
    if (const std::string why = member.store->options().failure(); !why.empty()) Fail(i, why);
    // On a full disk, stamps would use up the reserve that deletions need.
    const bool has_room = member.state == kOnline && members_.front().state == kOnline;
    if (has_room && !member.stamping && member.stamped_appends != member.store->log().appends()) Stamp(i, Ignore);
  }
  Resume();
}

void StoreSet::SetState(size_t store, model::StoreState state, std::string detail) {
  Member& member = members_[store];
  if (member.state == state || member.state == kFailed) return;
  if (member.state != kHung || state != kFailed) member.since = executor_.Now();
  member.state = state;
  member.detail = std::move(detail);
  if (stopped_) return;
  if (state == kOnline) CHRONIK_LOG(kInfo) << "store '" << member.name << "' is online";
  hooks_.on_state(member);
  Resume();
}

void StoreSet::SetCondition(size_t store, model::StoreState state, std::string detail) {
  if (!plain_ && IsRunning(members_[store].state)) SetState(store, state, std::move(detail));
}

void StoreSet::Fail(size_t store, const std::string& why) {
  members_[store].store->Abandon(
      {ErrorCode::kStorage, std::format("store '{}' has failed: {}", members_[store].name, why)});
  SetState(store, kFailed, why);
}

void StoreSet::Measure(size_t store) {
  Member& member = members_[store];
  if (std::exchange(member.measuring, true)) return;
  member.store->Measure([this, &member](const Result<model::DiskSpace>& space) {
    member.measuring = false;
    if (space.ok()) member.space = *space;
    member.store->catch_up_room().OnMeasured(RoomOf(member.space), high_percent_, executor_.Now());
  });
}

void StoreSet::Refresh(Task done) {
  const auto gather =
      std::make_shared<Gather<Status>>(members_.size(), [done = std::move(done)](const auto&) mutable { done(); });
  gather->SetDeadline(executor_, std::chrono::seconds(1));
  for (size_t i = 0; i < members_.size(); ++i) {
    if (!model::IsReadable(members_[i].state)) {
      gather->Put(i, {});
      continue;
    }
    members_[i].store->Measure([this, gather, i](const Result<model::DiskSpace>& space) {
      if (space.ok()) members_[i].space = *space;
      gather->Put(i, {});
    });
  }
}

// A store gets a new id unless it has its own, so that the disk which it replaces is foreign if that comes back.
void StoreSet::Stamp(size_t store, Callback<Status> done) {
  Member& member = members_[store];
  const Label known = EntryOf(store).label;
  member.stamping = true;
  member.stamped_appends = member.store->log().appends();
  member.label = {known.id != 0 && known.id == member.label.id ? known.id : hooks_.random(), known.stamp + 1};
  Callback<Status> finish = [&member, done = std::move(done)](const Status& status) mutable {
    member.stamping = false;
    done(status);
  };
  member.record->Write([this, store, finish = std::move(finish)](const Status& written) mutable {
    if (!written.ok()) return finish(written);
    EntryOf(store).label = members_[store].label;
    Commit(std::move(finish));
  });
}

// A write that has failed may have taken effect, so only a success lets the caller go on.
void StoreSet::Commit(Callback<Status> done) {
  members_.front().record->Write([this, done = std::move(done)](const Status& written) mutable {
    if (written.ok() || stopped_) return done(written);
    waiting_.emplace_back([this, done = std::move(done)]() mutable { Commit(std::move(done)); });
  });
}

void StoreSet::Resume() {
  for (Task& task : std::exchange(waiting_, {})) task();
}

void StoreSet::SetReplacing(size_t store, bool replacing) {
  members_[store].replacing = replacing;
  Resume();
}

// The catalog lists the logs that are set aside before the new label makes the store trusted.
void StoreSet::Adopt(size_t store, const Replacement& plan, Callback<Status> done) {
  CHRONIK_CHECK(!IsRunning(members_[store].state)) << "store '" << members_[store].name << "' is in use";
  auto label = [this, store, done = std::move(done)](const std::vector<Status>& prepared) mutable {
    if (const Status all = FirstFailure(prepared); !all.ok()) return done(all);
    Stamp(store, [this, store, done = std::move(done)](const Status& stamped) mutable {
      if (stamped.ok()) SetState(store, kOnline);
      done(stamped);
    });
  };
  if (members_[store].state != kOld) EntryOf(store).set_aside.clear();
  EntryOf(store).set_aside.insert(plan.set_aside.begin(), plan.set_aside.end());
  const std::set<GroupId> kept(plan.kept.begin(), plan.kept.end());
  for (const GroupId group : plan.deleted) {
    CHRONIK_CHECK(!kept.contains(group) && !EntryOf(store).set_aside.contains(group))
        << "the log of group " << group << " is both kept and deleted";
  }
  const size_t logs = plan.kept.size() + plan.deleted.size();
  GatherAll<Status>(logs + 1, std::move(label), [&](size_t i, auto slot) {
    if (i == logs) return Commit(std::move(slot));
    if (i >= plan.kept.size()) return Destroy(store, plan.deleted[i - plan.kept.size()], std::move(slot));
    members_[store].store->SkipTerms(plan.kept[i], kTermsAfterOldLog + hooks_.random() % kTermsAfterOldLog,
                                     std::move(slot));
  });
}

void StoreSet::DeleteSetAside(size_t store, Callback<Status> done) {
  if (std::exchange(members_[store].replacing, true))
    return done(Error{ErrorCode::kOverloaded, "the store is being changed"});
  const std::vector<GroupId> logs(EntryOf(store).set_aside.begin(), EntryOf(store).set_aside.end());
  auto forget = [this, store, done = std::move(done)](const std::vector<Status>& destroyed) mutable {
    const Status all = FirstFailure(destroyed);
    if (all.ok()) EntryOf(store).set_aside.clear();
    SetReplacing(store, false);
    if (!stopped_) hooks_.on_state(members_[store]);  // replicas may have waited for these groups
    all.ok() ? Commit(std::move(done)) : done(all);
  };
  GatherAll<Status>(logs.size(), std::move(forget),
                    [&](size_t i, auto slot) { Destroy(store, logs[i], std::move(slot)); });
}

void StoreSet::SetDraining(size_t store, bool draining, Callback<Status> done) {
  EntryOf(store).draining = draining;
  if (draining) EntryOf(store).pins.clear();
  Commit(std::move(done));
}

void StoreSet::Pin(GroupId group, size_t store, Callback<Status> done) {
  for (auto& [name, entry] : catalog_) entry.pins.erase(group);
  EntryOf(store).pins.insert(group);
  Commit(std::move(done));
}

// --- the places of logs

size_t StoreSet::HomeOf(GroupId group) const {
  for (size_t i = 1; loaded_ && i < members_.size(); ++i) {
    if (catalog_.at(members_[i].name).logs.contains(group)) return i;
  }
  return kDefaultStore;
}

Need StoreSet::Complete(GroupId group, Need need) const {
  for (size_t i = 0; loaded_ && i < members_.size(); ++i) {
    const CatalogEntry& entry = catalog_.at(members_[i].name);
    if (entry.pins.contains(group)) need.pin = i;
    if (entry.set_aside.contains(group)) need.barred.push_back(i);
  }
  return need;
}

void StoreSet::Reserve(std::map<GroupId, Reservation> reservations) {
  reservations_ = std::move(reservations);
  for (Member& member : members_) member.reserved_bytes = 0;
  for (const auto& [group, reserved] : reservations_) members_[reserved.store].reserved_bytes += reserved.bytes;
}

void StoreSet::Count(size_t store, GroupId group, TopicId topic) {
  Uncount(group);
  members_[store].replicas[group] = topic;
  ++members_[store].topics[topic];
}

void StoreSet::Uncount(GroupId group) {
  for (Member& member : members_) {
    const auto counted = member.replicas.extract(group);
    if (counted && --member.topics[counted.mapped()] == 0) member.topics.erase(counted.mapped());
  }
}

std::vector<Candidate> StoreSet::Candidates(const TopicId& topic) const {
  std::vector<Candidate> all;
  for (const Member& member : members_) {
    Candidate& one = all.emplace_back(Candidate{
        .storage_class = {}, .state = member.state, .space = member.space, .replicas = member.replicas.size()});
    if (!member.store) continue;
    one.siblings = member.topics.contains(topic) ? member.topics.at(topic) : 0;
    one.reserved_bytes = member.reserved_bytes;
    one.storage_class = member.store->options().storage_class;
    one.draining = loaded_ && catalog_.at(member.name).draining;
    one.compacts = member.store->log().can_rewrite();
    one.entry_bytes_max = member.store->log().caps().max_entry_bytes;
  }
  return all;
}

size_t StoreSet::CountReplicas(size_t store) const {
  const Member& member = members_[store];
  std::set<GroupId> all = member.leaving;
  for (const auto& [group, topic] : member.replicas) all.insert(group);
  if (loaded_) {
    for (const auto& [group, generation] : catalog_.at(member.name).logs) all.insert(group);
  }
  return all.size();
}

uint64_t StoreSet::appends() const {
  uint64_t sum = 0;
  for (const Member& member : members_) sum += member.store ? member.store->log().appends() : 0;
  return sum;
}

void StoreSet::Locate(ShardId shard, GroupId group, uint32_t generation, Need need, Callback<Result<Store*>> done) {
  if (plain_ || need.internal) return done(default_store_);
  CallOn(executor_, *shards_[shard.value], std::move(done),
         [=, this, need = std::move(need)](auto answer) { Find(group, generation, need, std::move(answer)); });
}

bool StoreSet::AwaitsStore(const std::string& storage_class) const {
  return std::ranges::any_of(members_, [&](const Member& member) {
    const bool starts = member.state == kStarting && executor_.Now() - member.since < kStartPatience;
    return (starts || member.replacing) && member.store && member.store->options().storage_class == storage_class;
  });
}

const StoreSet::Member* StoreSet::FindUnclaimedStore(const std::string& storage_class) const {
  const auto found = std::ranges::find_if(members_, [&](const Member& member) {
    return (member.state == kForeign || member.state == kFailed) && KnownLabel(catalog_, member.name).id == 0 &&
           member.store->options().storage_class == storage_class;
  });
  return found != members_.end() ? &*found : nullptr;
}

bool StoreSet::MustWait(GroupId group, const Need& need) const {
  if (!loaded_) return loading();
  const size_t home = HomeOf(group);
  const bool is_new = home == kDefaultStore && !members_.front().logs.contains(group);
  if (is_new && AwaitsStore(need.storage_class)) return true;
  return std::ranges::any_of(members_, [&](const Member& member) {
    if (member.busy.contains(group))
      return &member == &members_[home] || &member == &members_.front() || (is_new && model::IsReadable(member.state));
    return &member == &members_[home] && member.state == kStarting && executor_.Now() - member.since < kStartPatience;
  });
}

void StoreSet::Find(GroupId group, uint32_t generation, Need need, Callback<Result<Store*>> done) {
  if (stopped_) return done(Stopping());
  const auto again = [&] {
    return [=, this, done = std::move(done)](const Status& status = {}) mutable {
      status.ok() ? Find(group, generation, need, std::move(done)) : done(status.error());
    };
  };
  if (MustWait(group, need)) return void(waiting_.emplace_back(again()));
  size_t home = HomeOf(group);
  if (home != kDefaultStore && EntryOf(home).set_aside.contains(group)) return Discard(group, again());
  bool named = home == kDefaultStore || EntryOf(home).logs.at(group) == generation;
  if (loaded_ && home == kDefaultStore && !members_.front().logs.contains(group)) {
    Need all = Complete(group, need);
    if (reservations_.contains(group)) all.pin = reservations_.at(group).store;
    const std::optional<size_t> chosen = Placement(Candidates(need.topic), high_percent_).Choose(all);
    if (!chosen) return done(Error{ErrorCode::kNotFound, "no store of class '" + need.storage_class + "' is online"});
    if (members_[*chosen].logs.contains(group)) {
      CheckIsSecondCopy(*this, *chosen, group);
      return Destroy(*chosen, group, again());
    }
    home = *chosen;
    named = false;
  }
  Member& member = members_[home];
  Count(home, group, need.topic);
  if (!IsRunning(member.state)) {
    if (EntryOf(home).logs.at(group) < generation) return Discard(group, again());  // that member has ended
    return done(Error{ErrorCode::kNotFound, std::format("store '{}' is {}", member.name, NameOf(member.state))});
  }
  member.logs.insert(group);
  if (named) return done(member.store.get());
  Name(group, generation, home, [&member, done = std::move(done)](const Status& status) mutable {
    status.ok() ? done(member.store.get()) : done(status.error());
  });
}

void StoreSet::Name(GroupId group, uint32_t generation, size_t store, Callback<Status> done) {
  const size_t former = HomeOf(group);
  EntryOf(former).logs.erase(group);
  if (members_[former].replicas.contains(group)) Count(store, group, members_[former].replicas.at(group));
  if (store != kDefaultStore) EntryOf(store).logs[group] = generation;
  CHRONIK_CHECK(CountStoresNaming(catalog_, group) == (store == kDefaultStore ? 0 : 1))
      << "the catalog would name two stores for group " << group;
  Commit(std::move(done));
}

// The former log is reserved until the catalog is durable, so that no sweep takes it.
void StoreSet::Switch(ShardId shard, GroupId group, uint32_t generation, size_t to, Callback<Status> done) {
  CallOn(executor_, *shards_[shard.value], std::move(done), [=, this](auto answer) {
    CHRONIK_CHECK(members_[to].busy.contains(group))
        << "the copy of group " << group << " was not reserved, so a sweep may have deleted it";
    const size_t from = HomeOf(group);
    members_[from].busy.insert(group);
    members_[from].leaving.insert(group);
    Name(group, generation, to, [=, this, answer = std::move(answer)](const Status& named) mutable {
      if (named.ok()) Release(from, group);
      answer(named);
    });
  });
}

bool StoreSet::BeginCopy(size_t store, GroupId group) {
  const size_t home = HomeOf(group);
  if (home == store || !members_[home].replicas.contains(group) || !members_[store].busy.insert(group).second)
    return false;
  members_[store].logs.insert(group);
  return true;
}

void StoreSet::Release(size_t store, GroupId group) {
  members_[store].leaving.erase(group);
  members_[store].busy.erase(group);
  Resume();
}

// --- deletion

void StoreSet::Delete(ShardId shard, GroupId group, Callback<Status> done) {
  if (plain_) return default_store_->Destroy(shard, group, std::move(done));
  CallOn(executor_, *shards_[shard.value], std::move(done),
         [this, group](auto answer) { Discard(group, std::move(answer)); });
}

// A copy in the default store goes before the catalog's entry, without which it would count as the log. Other stores
// are not waited for: they may hang.
void StoreSet::Discard(GroupId group, Callback<Status> done) {
  if (loading() || members_.front().busy.contains(group)) {
    if (stopped_) return done(Stopping());
    return void(
        waiting_.emplace_back([this, group, done = std::move(done)]() mutable { Discard(group, std::move(done)); }));
  }
  Uncount(group);
  for (auto& [name, entry] : catalog_) entry.pins.erase(group);
  Destroy(kDefaultStore, group, [this, group, done = std::move(done)](const Status& destroyed) mutable {
    if (const size_t home = HomeOf(group); destroyed.ok() && home != kDefaultStore) {
      EntryOf(home).logs.erase(group);
      const bool stays = members_[home].busy.contains(group) || EntryOf(home).set_aside.contains(group);
      if (model::IsReadable(members_[home].state) && !stays) Destroy(home, group, Ignore);
      if (members_.front().state == kOnline) Commit(Ignore);
    }
    done(destroyed);
  });
}

void StoreSet::Destroy(size_t store, GroupId group, Callback<Status> done) {
  members_[store].busy.insert(group);
  members_[store].store->Destroy(ShardId(0), group, [=, this, done = std::move(done)](const Status& destroyed) mutable {
    if (destroyed.ok()) members_[store].logs.erase(group);
    members_[store].busy.erase(group);
    done(destroyed);
    Resume();
  });
}

void StoreSet::Sweep(const std::function<Fate(GroupId)>& fate_of) {
  for (size_t i = 0; i < members_.size(); ++i) {
    const Member& member = members_[i];
    const auto is_idle = [&](GroupId group) {
      return !member.replicas.contains(group) && !member.busy.contains(group) && !EntryOf(i).set_aside.contains(group);
    };
    for (const auto& [group, generation] : EntryOf(i).logs) {
      if (is_idle(group) && !members_.front().busy.contains(group) && fate_of(group) == Fate::kObsolete)
        Discard(group, Ignore);
    }
    if (!model::IsReadable(member.state)) continue;
    for (const GroupId group : member.logs) {
      if (!is_idle(group) || HomeOf(group) == i || fate_of(group) == Fate::kUnknown) continue;
      CheckIsSecondCopy(*this, i, group);
      Destroy(i, group, Ignore);
    }
  }
}

}  // namespace chronik::stores
