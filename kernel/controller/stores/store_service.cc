// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/stores/store_service.h"

#include <format>

#include "kernel/base/gather.h"
#include "kernel/controller/lookup.h"
#include "kernel/health/conditions.h"
#include "kernel/metadata/storage_class.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kStoreTickInterval{1};
constexpr std::chrono::seconds kPlainTickInterval{5};  // only measures the disk
constexpr std::chrono::seconds kStorageRegistrationTimeout{10};
constexpr size_t kEarlyPinsMax = 1000;
constexpr uint32_t kAlmostFullPercent = 90;

std::vector<metadata::StorageClass> ClassesOf(const std::vector<stores::Candidate>& stores) {
  using enum model::StoreState;
  std::vector<metadata::StorageClass> classes;
  for (const stores::Candidate& store : stores) {
    if (store.state == kMissing || store.storage_class == metadata::kDefaultStorageClass) continue;
    auto known = std::ranges::find(classes, store.storage_class, &metadata::StorageClass::name);
    if (known == classes.end()) known = classes.insert(known, {store.storage_class, UINT64_MAX, true, false});
    known->entry_bytes_max = std::min(known->entry_bytes_max, store.entry_bytes_max);
    known->compacts = known->compacts && store.compacts;
    known->available = known->available || ((store.state == kOnline || store.state == kStarting) && !store.draining);
  }
  return classes;
}

}  // namespace

void StoreService::Start(const std::vector<GroupId>& stored_groups) {
  Environment& environment = context_.environment;
  context_.stores.Start(stored_groups, {[&environment] { return environment.random_seed(kMetaGroup); },
                                        [this](const auto& member) { OnState(member); },
                                        [&environment](const Error& error) { environment.on_fatal(error); }});
  Tick();
}

void StoreService::Stop() {
  timer_.Cancel();
  register_timer_.Cancel();
  mover_.Stop();
  intake_.Stop();
  context_.stores.Stop();
}

void StoreService::OnImage() {
  std::erase_if(early_pins_, [this](const auto& pin) {
    const auto partition = FindPartition(context_, pin.first.first, pin.first.second);
    if (partition.ok()) context_.stores.Pin((*partition)->group, pin.second, [](const Status&) {});
    return partition.ok();
  });
  Register();
  mover_.Wake();
}

void StoreService::Tick() {
  timer_.Start(context_.stores.plain() ? kPlainTickInterval : kStoreTickInterval, [this] { Tick(); });
  context_.stores.Tick();
  if (context_.stores.plain()) return;
  rebuilder_.Tick();
  for (const stores::StoreSet::Member& member : context_.stores.members()) {
    Export(member);
    if (member.state == model::StoreState::kHung || member.state == model::StoreState::kMissing)
      OnState(member);  // a hand-over may have failed
  }
}

void StoreService::OnState(const stores::StoreSet::Member& member) {
  for (const auto& shard : context_.shards) {
    if (!member.store) break;
    shard->executor.Post([&manager = *managers_[shard->id.value], &store = *member.store, state = member.state] {
      manager.OnStoreState(store, state);
    });
  }
  Register();
  mover_.Wake();
}

bool StoreService::NeedsRegistration() const {
  const metadata::Broker* const self = metadata_.image()->FindBroker(context_.self());
  return self != nullptr && self->storage_classes != ClassesOf(context_.stores.Candidates());
}

void StoreService::Register() {
  if (registering_ || !NeedsRegistration()) return;
  registering_ = true;
  register_timer_.Start(Duration(0), [this] {
    const metadata::SetBrokerStorage command{context_.self(), ClassesOf(context_.stores.Candidates())};
    metadata_.Propose(command, kStorageRegistrationTimeout, [this](const Result<metadata::Effect>&) {
      if (context_.stopping()) return;
      register_timer_.Start(kStoreTickInterval, [this] {
        registering_ = false;
        Register();
      });
    });
  });
}

void StoreService::Export(const stores::StoreSet::Member& member) {
  host::MetricsRegistry* const metrics = context_.environment.metrics;
  if (metrics == nullptr) return;
  const auto set = [&](const char* name, const char* help, auto value) {
    metrics->Gauge(name, help, {{"store", member.name}}).Set(static_cast<double>(value));
  };
  set("chronik_store_online", "Whether the log store takes records", member.state == model::StoreState::kOnline);
  set("chronik_store_replicas", "Replicas in the log store, without those of internal topics", member.replicas.size());
  if (member.space.total_bytes < 0) return;
  set("chronik_store_total_bytes", "Size of the log store's disk", member.space.total_bytes);
  set("chronik_store_available_bytes", "Free space of the log store's disk", member.space.usable_bytes);
}

// --- health

// Internal topics need no compaction: their coordinators shorten their logs themselves.
void StoreService::CheckTopics() {
  const metadata::MetadataImage& image = *context_.state().image;
  if (std::exchange(checked_changes_, image.changes()) == image.changes()) return;
  const std::vector<stores::Candidate> stores = context_.stores.Candidates();
  std::map<std::string, model::Finding> first_by_kind;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    const std::string wanted = metadata::StorageClassOf(topic->configs);
    const auto compacts = [&](const stores::Candidate& store) {
      return store.storage_class == wanted && store.compacts;
    };
    const auto is_here = [this](const metadata::Partition& p) { return planner::IsHeldBy(p, context_.self()); };
    if (std::ranges::any_of(stores, compacts) || metadata::IsInternalTopic(topic->name) ||
        std::ranges::none_of(topic->partitions, is_here))
      return;
    const auto add = [&](health::Kind kind, const std::string& text) {
      first_by_kind.emplace(kind.name, health::Found(kind, std::format("topic '{}' {}", topic->name, text)));
    };
    if (std::ranges::count(stores, wanted, &stores::Candidate::storage_class) == 0) {
      add("store_placement", "has storage.class '" + wanted + "', which this node lacks; it uses the default class");
    } else if (metadata::SettingsOf(topic->configs).compact) {
      add("not_compacted",
          "has cleanup.policy=compact, but the log store cannot rewrite entries: this node never compacts it");
    }
  });
  topic_findings_.clear();
  for (const auto& [kind, finding] : first_by_kind) topic_findings_.push_back(finding);
}

void StoreService::CheckStore(const stores::StoreSet::Member& member, std::vector<model::Finding>& out) const {
  if (!model::IsReadable(member.state)) return;
  if (stores::RoomOf(member.space).IsAbove(kAlmostFullPercent)) {
    out.push_back(health::Found("disk_almost_full", std::format("the disk of store '{}' is more than {} % full",
                                                                member.name, kAlmostFullPercent)));
  } else if (member.space.used_inodes_percent > static_cast<int>(kAlmostFullPercent)) {
    out.push_back(health::Found(
        "disk_almost_full",
        std::format("the disk of store '{}' has used more than {} % of its inodes", member.name, kAlmostFullPercent)));
  }
  const metadata::MetadataImage& image = *context_.state().image;
  std::vector<std::string> paused;
  for (const GroupId group : member.store->catch_up_room().paused()) {
    if (const auto place = image.FindGroup(group))
      paused.push_back(std::format("{}-{}", image.FindTopic(place->topic)->name, place->partition.value));
  }
  if (!paused.empty())
    out.push_back(health::Found("store_placement", std::format("the catch-up of {} waits for room in store '{}'",
                                                               stores::ListNames(paused), member.name)));
  if (!context_.stores.loaded()) return;
  std::vector<std::string> groups;
  for (const GroupId group : context_.stores.catalog().at(member.name).set_aside)
    groups.push_back(std::to_string(group.value));
  if (!groups.empty())
    out.push_back(health::Found("logs_set_aside", std::format("store '{}' keeps the logs of groups {}", member.name,
                                                              stores::ListNames(groups))));
}

model::ReplicaSizes StoreService::homeless() const {
  model::ReplicaSizes all = intake_.homeless();
  all.insert(rebuilder_.homeless().begin(), rebuilder_.homeless().end());
  while (all.size() > model::StorageUsage::kHomelessMax) all.erase(std::prev(all.end()));
  return all;
}

std::vector<model::Finding> StoreService::findings() {
  CheckTopics();
  std::vector<model::Finding> all = monitor_.findings();
  all.insert(all.end(), topic_findings_.begin(), topic_findings_.end());
  for (const std::string& obstacle : {mover_.obstacle(), intake_.obstacle()}) {
    if (!obstacle.empty()) all.push_back(health::Found("store_placement", obstacle));
  }
  if (const size_t count = rebuilder_.homeless().size(); count > 0) {
    all.push_back(health::Found("store_placement", std::format("{} replicas of offline stores are not rebuilt here, "
                                                               "because no store of their class is online and has room",
                                                               count)));
  }
  for (const stores::StoreSet::Member& member : context_.stores.members()) CheckStore(member, all);
  return all;
}

// --- operators

Result<size_t> StoreService::Find(const std::string& name) const {
  if (!context_.serving()) return ShuttingDown();
  const auto& members = context_.stores.members();
  const auto found = std::ranges::find(members, name, &stores::StoreSet::Member::name);
  if (found == members.end()) return Error{ErrorCode::kNotFound, "this broker has no store '" + name + "'"};
  if (context_.stores.plain()) return Error{ErrorCode::kPolicyViolation, "this broker has no other store"};
  if (!context_.stores.loaded()) return ShuttingDown();
  return static_cast<size_t>(found - members.begin());
}

void StoreService::SetDraining(const std::string& name, bool draining, Callback<Status> done) {
  const Result<size_t> store = Find(name);
  if (!store.ok()) return done(store.error());
  const model::StoreState state = context_.stores.members()[*store].state;
  if (draining && !model::IsReadable(state))
    return done(Error{ErrorCode::kPolicyViolation,
                      std::format("store '{}' is {}, and cannot be read; replace it instead", name, NameOf(state))});
  context_.stores.SetDraining(*store, draining, std::move(done));
  OnImage();
}

void StoreService::Replace(const std::string& name, bool accept_loss, Callback<Status> done) {
  const Result<size_t> store = Find(name);
  if (!store.ok()) return done(store.error());
  rebuilder_.Replace(*store, accept_loss, std::move(done));
}

void StoreService::Purge(const std::string& name, bool accept_loss, Callback<Status> done) {
  const Result<size_t> store = Find(name);
  if (!store.ok()) return done(store.error());
  rebuilder_.Purge(*store, accept_loss, std::move(done));
}

void StoreService::ChooseDirectories(const std::vector<model::DirectoryChoice>& choices, Callback<model::Errors> done) {
  GatherAll(choices.size(), std::move(done),
            [&](size_t i, auto slot) { ChooseDirectory(choices[i], ToError<void>(std::move(slot))); });
  mover_.Wake();
}

// As in Kafka, the choice also holds for a replica that a reassignment or a new topic has yet to bring.
void StoreService::ChooseDirectory(const model::DirectoryChoice& choice, Callback<Status> done) {
  if (choice.topic->size() > metadata::kMaxTopicNameBytes) return done(Error{ErrorCode::kInvalidTopicName, "too long"});
  const auto& members = context_.stores.members();
  const auto member = std::ranges::find_if(
      members, [&](const auto& m) { return m.store && m.store->options().directory == *choice.directory; });
  if (member == members.end()) return done(Error{ErrorCode::kNotFound, "no store has that directory"});
  if (member->state != model::StoreState::kOnline) return done(Error{ErrorCode::kStorage, "that store is offline"});
  const metadata::MetadataImage& image = *context_.state().image;
  const auto partition = FindPartition(context_, *choice.topic, choice.partition);
  if (!partition.ok()) {
    if (context_.stores.loaded() && early_pins_.size() < kEarlyPinsMax)
      early_pins_[{*choice.topic, choice.partition}] = member->store->index();
    return done(Error{partition.error().code, ""});
  }
  const metadata::TopicPtr topic = image.FindTopic(*choice.topic);
  const Status outcome =
      planner::IsHeldBy(**partition, context_.self()) ? Status() : Error{ErrorCode::kNotLeader, "no replica"};
  if (!context_.stores.loaded()) return done(outcome);  // there is only this store
  const metadata::TopicSettings settings = context_.topic_defaults.For(*topic, image);
  const stores::Need need{metadata::StorageClassOf(topic->configs), metadata::IsInternalTopic(topic->name),
                          settings.compact, static_cast<uint64_t>(settings.max_message_bytes)};
  if (!stores::Placement(context_.stores.Candidates(), 100)
           .Suits(member->store->index(), context_.stores.Complete((*partition)->group, need)))
    return done(Error{ErrorCode::kInvalidReplicaAssignment, "that store is draining, or not of the topic's class"});
  context_.stores.Pin(
      (*partition)->group, member->store->index(),
      [outcome, done = std::move(done)](const Status& pinned) mutable { done(pinned.ok() ? outcome : pinned); });
}

}  // namespace chronik::controller
