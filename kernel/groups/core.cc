// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/core.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/invariant.h"
#include "kernel/base/overloaded.h"
#include "kernel/groups/state_memory.h"

namespace chronik::groups {

FeatureGroup* Group::feature() const {
  const auto* const group = std::get_if<std::unique_ptr<FeatureGroup>>(&state);
  return group != nullptr ? group->get() : nullptr;
}

std::string_view Group::TypeName() const {
  if (feature() != nullptr) return feature()->TypeName();
  if (std::holds_alternative<ShareGroup>(state)) return kShareType;
  return std::holds_alternative<ConsumerGroup>(state) ? "consumer" : "classic";
}

bool Group::HasMembers() const {
  return std::visit(Overloaded{[](const ClassicGroup& group) {
                                 return !group.members.empty() || group.state != ClassicState::kEmpty;
                               },
                               [](const std::unique_ptr<FeatureGroup>& group) { return group->HasMembers(); },
                               [](const auto& group) { return !group.members.empty(); }},
                    state);
}

bool Group::IsSubscribedTo(const std::string& topic) const {
  return std::visit(Overloaded{[&](const std::unique_ptr<FeatureGroup>& group) { return group->IsSubscribedTo(topic); },
                               [&](const auto& group) { return group.IsSubscribedTo(topic); }},
                    state);
}

std::set<std::string> Group::SubscribedTopics() const {
  if (!HasMembers()) return {};
  if (const auto* const classic = std::get_if<ClassicGroup>(&state)) return classic->topics;
  if (feature() != nullptr) return feature()->SubscribedTopics();
  std::set<std::string> topics;
  if (const auto* const consumer = std::get_if<ConsumerGroup>(&state)) {
    for (const auto& [id, member] : consumer->members) topics.merge(consumer->SubscribedTopics(member));
  }
  return topics;
}

bool Group::IsNothing() const {
  const auto* classic = std::get_if<ClassicGroup>(&state);
  return classic != nullptr && classic->state == ClassicState::kEmpty && classic->generation == 0 &&
         classic->pending_members.empty() && offsets.empty() && stored_sights.empty();
}

size_t Group::bytes() const {
  constexpr size_t kMemberBytes = 300;
  size_t total = name.size() + offsets.bytes();
  for (const TopicMetadataValue& sight : stored_sights) total += sizeof(sight) + sight.name.size();
  if (const auto* classic = std::get_if<ClassicGroup>(&state)) {
    for (const auto& [id, until] : classic->pending_members) total += id.size() + kMemberBytes;
  }
  return total +
         std::visit(Overloaded{[](const std::unique_ptr<FeatureGroup>& group) { return group->Bytes(); },
                               [](const auto& group) { return group.bytes + group.members.size() * kMemberBytes; }},
                    state);
}

Core::~Core() {
  for (const auto& [name, group] : groups_) Count(*group, 0);
}

void Core::Count(Group& group, size_t bytes) const {
  if (bytes != group.counted_bytes) *options.total_bytes += bytes - std::exchange(group.counted_bytes, bytes);
}

// Large groups leave a quarter to small ones, so that a few cannot lock all others out.
bool Core::MayGrow(size_t before, size_t after) const {
  constexpr size_t kSmallBytes = 64 << 10;
  const size_t limit = after <= kSmallBytes ? BytesForGroups(options) : BytesForGroups(options) / 4 * 3;
  return after <= before || options.total_bytes->load() + (after - before) <= limit;
}

void Core::Note(EventKind kind, const Group& group, std::string text) {
  if (output_ != nullptr) output_->events.push_back({kind, group.name, std::move(text)});
}

void Core::NoteMember(EventKind kind, Group& group, const std::string& member, const std::string& action) {
  constexpr size_t kNameBytesMax = 100;  // so that a long name does not push the cause out of the event
  const auto client_of = [](const auto& value) { return Client{value.client_id, value.client_host}; };
  Client client;
  if (const ClassicGroup* const classic = group.classic()) client = classic->members.at(member).client;
  if (const ConsumerGroup* const consumer = group.consumer()) client = client_of(consumer->members.at(member));
  if (const ShareGroup* const share = group.share()) client = client_of(share->members.at(member));
  if (const FeatureGroup* const feature = group.feature()) client = feature->ClientOf(member);
  Note(kind, group,
       "client '" + client.id.substr(0, kNameBytesMax) + "' at " + client.host + " " + action + " (member " + member +
           ")");
}

void Core::NoteLeave(Group& group, const std::string& member, const LeaveGroup::Member& who) {
  if (who.id.empty())
    return NoteMember(kMemberRemoved, group, member, WithReason("was removed by an administrator", who.reason));
  NoteMember(kMemberLeft, group, member, WithReason("left", who.reason));
}

void Core::NoteSubscription(Group& group, const std::string& member, bool is_new) {
  NoteMember(is_new ? kMemberJoined : kMemberRejoined, group, member, is_new ? "joined" : "changed its subscription");
}

GroupType* Core::FindType(std::string_view name) const {
  const auto type = std::ranges::find(types_, name, &GroupType::name);
  return type != types_.end() ? type->get() : nullptr;
}

Group* Core::Find(const std::string& name) {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.get();
}

Group& Core::FindOrMake(const std::string& name) {
  std::unique_ptr<Group>& group = groups_[name];
  if (group == nullptr) {
    group = std::make_unique<Group>(name);
    group->last_append = last_sequence_;  // maybe records that ended a group of this name
  }
  return *group;
}

void Core::Forget(const std::string& name) {
  Group* const group = Find(name);
  if (group == nullptr) return;
  Count(*group, group->IsNothing() ? 0 : group->bytes());
  if (!group->IsNothing()) return;
  SetWake(*group, std::nullopt);
  groups_.erase(name);
}

// ---- a step's output ----

void Core::Put(const Record& record) { EmitEncoded(EncodeRecord(record)); }

void Core::EmitEncoded(EncodedRecord record) {
  constexpr size_t kFramingBytes = 32;  // at most: lengths, and deltas of time and offset
  const size_t bytes = record.key.size() + (record.value ? record.value->size() : 0) + kFramingBytes;
  append_bytes_ += bytes;
  emitted_bytes_ += bytes;
  append_.records.push_back(std::move(record));
}

void Core::FinishAppend(Group* group) {
  if (append_.records.empty() && !append_.marker) return;
  append_.sequence = ++last_sequence_;
  append_bytes_ = 0;
  if (group != nullptr) group->last_append = last_sequence_;
  output_->appends.push_back(std::exchange(append_, Append{}));
}

void Core::Split(Group& group) {
  if (append_bytes_ > options.max_append_bytes / 2) FinishAppend(&group);
}

void Core::End(Group* group) {
  FinishAppend(group);
  const uint64_t after = group != nullptr ? group->last_append : last_sequence_;
  for (auto& [token, response] : answers_) output_->replies.push_back({token, after, std::move(response)});
  answers_.clear();
  if (group == nullptr) return;
  Forget(std::string(group->name));
}

void Core::Emit(Record record) {
  Put(record);
  Apply(record);
}

void Core::EmitTransactional(ProducerId producer, int16_t epoch, OffsetRecord record) {
  append_.producer = producer;
  append_.producer_epoch = epoch;
  Put(record);
  ApplyTransactional(producer, record);
}

void Core::EmitMarker(const EndTransaction& marker) {
  append_.producer = marker.producer_id;
  append_.producer_epoch = marker.producer_epoch;
  append_.marker = Append::Marker{marker.commit, marker.coordinator_epoch};
  ApplyMarker(marker.producer_id, marker.commit);
}

void Core::EmitClassic(Group& group) {
  const auto& classic = std::get<ClassicGroup>(group.state);
  group.renewed = order_;
  Put(ClassicGroupRecord{group.name, classic.ToValue()});
}

void Core::EmitTombstones(Group& group) {
  if (group.classic() != nullptr) return Emit(ClassicGroupRecord{group.name, std::nullopt});
  if (group.share() != nullptr) return Emit(ShareGroupRecord{group.name, std::nullopt});
  if (group.feature() != nullptr) {
    const std::vector<EncodedRecord> records = group.feature()->Records();
    for (const EncodedRecord& record : std::views::reverse(records)) EmitEncoded({record.key, std::nullopt});
    return DropState(group);
  }
  const ConsumerGroup consumer = *group.consumer();
  for (const auto& [member, current] : consumer.currents)
    Emit(CurrentAssignmentRecord{group.name, member, std::nullopt});
  for (const auto& [member, target] : consumer.targets) Emit(TargetMemberRecord{group.name, member, std::nullopt});
  for (const auto& [member, value] : consumer.members) Emit(ConsumerMemberRecord{group.name, member, std::nullopt});
  for (const auto& [pattern, value] : consumer.patterns) Emit(PatternRecord{group.name, pattern, std::nullopt});
  Emit(TargetEpochRecord{group.name, std::nullopt});
  Emit(ConsumerGroupRecord{group.name, std::nullopt});
}

void Core::Answer(uint64_t token, Response response) {
  if (token != 0) answers_.emplace_back(token, std::move(response));
}

// ---- records ----

void Core::DropState(Group& group) {
  group.state = ClassicGroup{};
  SetWake(group, std::nullopt);
}

void Core::ApplyClassic(const ClassicGroupRecord& record) {
  if (!record.value) {
    Group* const group = Find(record.group);
    if (group != nullptr && group->classic() != nullptr) DropState(*group);
    return;
  }
  FindOrMake(record.group).state = ClassicGroup::FromValue(*record.value);
}

void Core::ApplySights(const PartitionMetadataRecord& record) {
  Group& group = FindOrMake(record.group);
  group.stored_sights = record.value.value_or(std::vector<TopicMetadataValue>());
  group.sights_renewed = order_;
  group.offsets.DropSights([](const std::string&) { return false; });
  for (const TopicMetadataValue& sight : group.stored_sights)
    group.offsets.NoteSight(sight.name, {sight.id, sight.partitions});
}

void Core::ApplyConsumer(const Record& record) {
  const auto& [name, is_tombstone] = std::visit(
      [](const auto& r) -> std::pair<std::string, bool> {
        if constexpr (requires { r.key; })
          return {r.key.group, !r.value};
        else
          return {r.group, !r.value};
      },
      record);
  Group* group = Find(name);
  if (is_tombstone && (group == nullptr || group->consumer() == nullptr)) return;
  if (group == nullptr || group->consumer() == nullptr) {
    group = &FindOrMake(name);
    group->state = ConsumerGroup{};
  }
  ConsumerGroup& consumer = *group->consumer();
  std::visit(
      [&](const auto& r) {
        if constexpr (requires { consumer.Apply(r); }) consumer.Apply(r);
      },
      record);
  if (is_tombstone && std::holds_alternative<ConsumerGroupRecord>(record)) DropState(*group);
}

template <class ShareRecord>
void Core::ApplyShare(const ShareRecord& record) {
  Group& group = FindOrMake(record.group);
  if (group.share() == nullptr && !record.value) return;
  if (group.share() == nullptr) group.state = ShareGroup{};
  group.share()->Apply(record);
  if (std::is_same_v<ShareRecord, ShareGroupRecord> && !record.value) DropState(group);
}

void Core::Apply(const Record& record) {
  if (const auto* offset = std::get_if<OffsetRecord>(&record)) {
    const PartitionName partition{offset->key.topic, offset->key.partition};
    ++order_;
    if (offset->value) return FindOrMake(offset->key.group).offsets.Commit(partition, *offset->value, order_);
    Group* const group = Find(offset->key.group);
    if (group == nullptr) return;
    const bool pending = group->offsets.HasPending(partition);
    group->offsets.Erase(partition);
    if (group->share() != nullptr) group->share()->topics_version.reset();
    if (!pending) return;
    for (auto producer = open_transactions_.begin(); producer != open_transactions_.end();) {
      if (!group->offsets.pending().contains(producer->first)) producer->second.erase(group->name);
      producer = producer->second.empty() ? open_transactions_.erase(producer) : std::next(producer);
    }
    return;
  }
  if (const auto* classic = std::get_if<ClassicGroupRecord>(&record)) return ApplyClassic(*classic);
  if (const auto* sights = std::get_if<PartitionMetadataRecord>(&record)) return ApplySights(*sights);
  if (const auto* group = std::get_if<ShareGroupRecord>(&record)) return ApplyShare(*group);
  if (const auto* member = std::get_if<ShareMemberRecord>(&record)) return ApplyShare(*member);
  ApplyConsumer(record);
}

void Core::ApplyTransactional(ProducerId producer, const OffsetRecord& record) {
  ++order_;
  if (!record.value) return;  // nobody writes one
  Group& group = FindOrMake(record.key.group);
  group.offsets.AddPending(producer, {record.key.topic, record.key.partition}, *record.value, order_);
  open_transactions_[producer].insert(group.name);
}

void Core::ApplyMarker(ProducerId producer, bool commit) {
  const auto open = open_transactions_.find(producer);
  if (open == open_transactions_.end()) return;
  const std::set<std::string> names = std::move(open->second);
  open_transactions_.erase(open);
  for (const std::string& name : names) {
    Group* const group = Find(name);
    CHRONIK_CHECK(group != nullptr) << "group " << name << " is gone before its transaction";
    group->offsets.EndTransaction(producer, commit);
    Forget(name);
  }
}

// ---- time ----

void Core::SetWake(Group& group, std::optional<Instant> deadline) {
  if (group.wake) wakes_.erase({*group.wake, group.name});
  group.wake = deadline;
  if (deadline) wakes_.insert({*deadline, group.name});
}

void Core::WakeBy(Group& group, Instant deadline) {
  if (!group.wake || deadline < *group.wake) SetWake(group, deadline);
}

std::optional<Instant> Core::next_wake() const {
  return wakes_.empty() ? std::nullopt : std::optional(wakes_.begin()->first);
}

Group* Core::TakeDue() {
  if (wakes_.empty() || wakes_.begin()->first > now.mono) return nullptr;
  Group* const group = Find(std::string(wakes_.begin()->second));
  CHRONIK_CHECK(group != nullptr) << "a deadline of no group";
  SetWake(*group, std::nullopt);
  return group;
}

}  // namespace chronik::groups
