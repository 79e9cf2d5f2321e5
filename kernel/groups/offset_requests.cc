// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/offset_requests.h"

#include <algorithm>
#include <tuple>

#include "kernel/groups/added_partitions.h"
#include "kernel/groups/copied_offset.h"
#include "kernel/groups/state_memory.h"

namespace chronik::groups {
namespace {

constexpr int16_t kKnowsGroupErrors = 9;  // the version of OffsetCommit that knows the errors of KIP-848
constexpr const char* kTopicReplaced = "a topic was replaced";

GroupError CheckEpoch(const ConsumerGroup& group, const std::string& id, int32_t epoch) {
  if (epoch < 0 && group.members.empty()) return GroupError::kNone;  // an admin, or a consumer without a group
  const auto member = group.members.find(id);
  if (member == group.members.end()) return GroupError::kUnknownMemberId;
  if (group.Current(id).epoch == epoch) return GroupError::kNone;
  return member->second.classic ? GroupError::kIllegalGeneration : GroupError::kStaleMemberEpoch;
}

// New offsets leave an eighth of the groups' memory to members and to transactions on known offsets, so that existing
// applications can restart and commit when offsets have used up the rest.
bool HasMemoryFor(const Core& core, const GroupOffsets& offsets, const PartitionName& partition,
                  const std::string& metadata, bool transactional) {
  const GroupOffsets::Entry* const old = offsets.Find(partition);
  const size_t before = old != nullptr ? GroupOffsets::BytesOf(partition.first, old->value.metadata) : 0;
  const size_t after = GroupOffsets::BytesOf(partition.first, metadata);
  const size_t total = core.options.total_bytes->load();
  if (after <= before) return !transactional || total + after <= core.options.max_total_bytes;
  const size_t added = transactional ? after : after - before;  // a pending offset stands beside the committed one
  return total + added <= BytesForGroups(core.options) / 8 * 7 &&
         core.MayGrow(offsets.bytes(), offsets.bytes() + added);
}

}  // namespace

void OffsetRequests::Start(Group& group) {
  if (group.share() == nullptr) NoteAllReading(group, topics_);
}

// ---- commit ----

GroupError OffsetRequests::CheckClassic(const OffsetCommit& request, bool transactional, Group& group) {
  ClassicGroup& classic = *group.classic();
  if (request.generation < 0 && classic.state == ClassicState::kEmpty) return GroupError::kNone;
  const bool names_member = request.generation >= 0 || !request.member.empty() || request.instance;
  if (names_member) {
    const GroupError error = ClassicProtocol::CheckMember(classic, request.member, request.instance);
    if (error != GroupError::kNone) return error;
    if (request.generation != classic.generation) return GroupError::kIllegalGeneration;
  } else if (!transactional && classic.state != ClassicState::kEmpty) {
    return GroupError::kUnknownMemberId;  // of a transaction, KIP-447: older clients name no member
  }
  // The generation is right, so it knows of the rebalance: it is to finish that first.
  if (!transactional && classic.state == ClassicState::kCompletingRebalance) return GroupError::kRebalanceInProgress;
  if (names_member && !transactional) classic_.KeepAlive(group, *classic.Find(request.member));
  return GroupError::kNone;
}

GroupError OffsetRequests::Check(const OffsetCommit& request, bool transactional, Group* group) {
  // Old consumers without a group id commit under the empty one.
  if ((transactional && request.group.empty()) || request.group.size() > kMaxGroupNameBytes)
    return GroupError::kInvalidGroupId;
  const bool knows_group_errors = transactional || request.version >= kKnowsGroupErrors;
  if (group == nullptr) {
    // Without a generation it begins a simple group.
    if (request.generation < 0) return core_.HasRoomForGroup() ? GroupError::kNone : GroupError::kPolicyViolation;
    return knows_group_errors ? GroupError::kGroupIdNotFound : GroupError::kIllegalGeneration;
  }
  if (group->share() != nullptr) return GroupError::kGroupIdNotFound;
  if (group->classic() != nullptr) return CheckClassic(request, transactional, *group);
  const bool names_member = request.generation >= 0 || !request.member.empty() || request.instance;
  if (transactional && !names_member) return GroupError::kNone;  // KIP-447: older clients name no member
  if (const FeatureGroup* const feature = group->feature()) {
    const GroupError error = feature->CheckCommit(request);
    const bool is_member = names_member && error != GroupError::kUnknownMemberId;
    return is_member && !knows_group_errors ? GroupError::kUnsupportedVersion : error;
  }
  const auto member = group->consumer()->members.find(request.member);
  const bool speaks_consumer = member != group->consumer()->members.end() && !member->second.classic;
  if (speaks_consumer && !knows_group_errors) return GroupError::kUnsupportedVersion;
  return CheckEpoch(*group->consumer(), request.member, request.generation);
}

// Gives a new offset what the group knows of the partition's past, and counts the deleted records that it jumps over.
void OffsetRequests::AddHistory(Group& group, const PartitionName& partition, CommittedOffset& offset) {
  const GroupOffsets::FirstSight* const first = group.offsets.FirstSightOf(partition.first);
  if (first == nullptr || offset.topic != first->topic) return;
  const GroupOffsets::Entry* old = group.offsets.Find(partition);
  if (old != nullptr && old->value.topic.value_or(first->topic) != first->topic) old = nullptr;
  const Offset from(old != nullptr ? old->value.offset : partition.second >= first->partitions ? 0 : -1);
  const uint64_t skipped = from < Offset(0) || offset.copied
                               ? 0
                               : topics_.RecordsSkipped(first->topic, partition.second, from, Offset(offset.offset));
  if (skipped > 0) {
    core_.Note(kRecordsMissed, group,
               std::to_string(skipped) + " records of " + partition.first + "-" + std::to_string(partition.second) +
                   " were deleted before the group read them; it went from offset " + std::to_string(from.value) +
                   " to " + std::to_string(offset.offset));
  }
  if (!topics_.StoresMissedRecords()) return;
  offset.first_partitions = first->partitions;
  offset.missed = (old != nullptr ? old->value.missed : 0) + skipped;
}

GroupError OffsetRequests::PutOne(const OffsetCommit& request, const OffsetCommit::Topic& topic,
                                  const OffsetCommit::Partition& partition, Group& group,
                                  const TxnOffsetCommit* transaction) {
  const std::string metadata = partition.metadata.value_or("");
  if (metadata.size() > core_.options.max_offset_metadata_bytes) return GroupError::kOffsetMetadataTooLarge;
  if (topic.name.size() > kMaxNameBytes) return GroupError::kUnknownTopicOrPartition;
  const PartitionName name{topic.name, partition.partition};
  const bool known = transaction == nullptr && group.offsets.Find(name) != nullptr;
  if (!HasMemoryFor(core_, group.offsets, name, metadata, transaction != nullptr))
    return GroupError::kInvalidCommitOffsetSize;
  if (!known && group.offsets.size() >= core_.options.max_group_offsets) return GroupError::kInvalidCommitOffsetSize;
  constexpr size_t kNumbersBytes = 100;
  if (!core_.HasRoomFor(request.group.size() + topic.name.size() + metadata.size() + kNumbersBytes))
    return GroupError::kInvalidCommitOffsetSize;
  CommittedOffset offset{partition.offset, partition.leader_epoch, metadata, core_.now.wall, std::nullopt, topic.id};
  offset.copied = request.copied;
  if (request.retention) {
    offset.expire_time = core_.now.wall + *request.retention;
    offset.leader_epoch = -1;  // its record's version has none, and no topic id
    offset.topic.reset();
  }
  AddHistory(group, name, offset);
  OffsetRecord record{{request.group, topic.name, partition.partition}, std::move(offset)};
  if (transaction == nullptr) {
    core_.Emit(std::move(record));
  } else {
    core_.EmitTransactional(transaction->producer_id, transaction->producer_epoch, std::move(record));
  }
  return GroupError::kNone;
}

void OffsetRequests::Put(uint64_t token, const OffsetCommit& request, const TxnOffsetCommit* transaction) {
  Group* group = core_.Find(request.group);
  GroupError refused = Check(request, transaction != nullptr, group);
  if (transaction != nullptr && !transaction->knows_group_errors &&
      (refused == GroupError::kGroupIdNotFound || refused == GroupError::kStaleMemberEpoch))
    refused = GroupError::kIllegalGeneration;
  if (refused == GroupError::kNone && group == nullptr) group = &core_.FindOrMake(request.group);
  OffsetCommitReply reply;
  for (const OffsetCommit::Topic& topic : request.topics) {
    if (refused == GroupError::kNone) NoteReading(*group, topics_, topic.name);
    for (const OffsetCommit::Partition& partition : topic.partitions) {
      const GroupError error =
          refused != GroupError::kNone ? refused : PutOne(request, topic, partition, *group, transaction);
      reply.partitions.push_back({topic.name, partition.partition, error});
    }
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

void OffsetRequests::Commit(uint64_t token, const OffsetCommit& request) { Put(token, request, nullptr); }

void OffsetRequests::CommitInTransaction(uint64_t token, const TxnOffsetCommit& request) {
  Put(token, request.commit, &request);
}

void OffsetRequests::Copy(uint64_t token, const CopyOffsets& request) {
  OffsetCommit commit;
  commit.group = request.group;
  commit.copied = true;
  Group* group = core_.Find(request.group);
  CopyOffsetsReply reply{group == nullptr ? Check(commit, false, nullptr) : GroupError::kNone};
  if (group != nullptr && group->share() != nullptr) {
    reply = AllOwn(request);
  } else if (reply.error == GroupError::kNone) {
    group = &core_.FindOrMake(request.group);
    for (const CopyOffsets::Partition& one : request.partitions) {
      if (!TakesCopy(group->offsets, request, one, group->IsSubscribedTo(one.topic), core_.now.wall, reply)) continue;
      NoteReading(*group, topics_, one.topic);
      // The source's leader epochs mean nothing here.
      const GroupError error =
          PutOne(commit, {one.topic, {}, one.topic_id}, {one.partition, one.offset, -1, one.metadata}, *group, nullptr);
      if (error != GroupError::kNone) reply.error = error;
      core_.Split(*group);
    }
  }
  core_.Answer(token, reply);
  core_.End(group);
}

void OffsetRequests::End(uint64_t token, const EndTransaction& request) {
  core_.EmitMarker(request);  // also without offsets: the markers of a transaction are part of the log
  core_.Answer(token, EndTransactionReply{});
  core_.End(nullptr);
}

// ---- fetch ----

namespace {

// Every member asks for its offsets before it reads, but it may commit none for long. One record serves all members.
void NoteFetch(Core& core, Group& group, const Topics& topics, const std::string& name) {
  if (!group.HasMembers() || !group.IsSubscribedTo(name)) return;
  const GroupOffsets::FirstSight* const first = group.offsets.FirstSightOf(name);
  const std::optional<Topics::Topic> topic = topics.Find(name);
  if (!topic || (first != nullptr && first->topic == topic->id)) return;
  NoteReading(group, topics, name);
  NoteAllReading(group, topics);
  StoreSights(core, group, topics);
}

// `entry` is null if the partition has no committed offset.
OffsetFetchReply::Partition Lookup(const Group* group, const PartitionName& partition, const std::optional<TopicId>& id,
                                   bool require_stable, const GroupOffsets::Entry* entry, PartitionRange added) {
  OffsetFetchReply::Partition found{partition.first, partition.second, -1, -1, "", GroupError::kNone};
  if (group == nullptr) return found;
  if (require_stable && group->offsets.HasPending(partition)) {
    found.error = GroupError::kUnstableOffsetCommit;
    return found;
  }
  const bool of_another = entry != nullptr && id && entry->value.topic.value_or(*id) != *id;
  if (entry == nullptr || of_another) {
    if (added.Contains(partition.second)) found.offset = 0;
    return found;
  }
  found.offset = entry->value.offset;
  found.leader_epoch = entry->value.leader_epoch;
  found.metadata = entry->value.metadata;
  found.missed = entry->value.missed;
  return found;
}

// Partitions are mostly named in order, so the entry behind the previous one is tried before a search.
void LookupTopic(const Group* group, const Topics& topics, const OffsetFetch::Topic& topic, bool require_stable,
                 OffsetFetchReply& reply) {
  const GroupOffsets::Entries none;
  const GroupOffsets::Entries& entries = group != nullptr ? group->offsets.committed() : none;
  const PartitionRange added =
      group != nullptr ? AddedPartitions(group->offsets, topics, topic.name) : PartitionRange();
  auto next = entries.end();
  PartitionName name{topic.name, 0};
  for (const int32_t partition : topic.partitions) {
    name.second = partition;
    if (next == entries.end() || next->first != name) next = entries.find(name);
    const GroupOffsets::Entry* const entry = next != entries.end() ? &(next++)->second : nullptr;
    reply.partitions.push_back(Lookup(group, name, topic.id, require_stable, entry, added));
  }
}

// Adds the added partitions without a commit, and for `with_subscribed` also the others.
//
// The reply stays ordered by topic and partition. The entries are walked beside the partitions, because a search for
// each partition of a large group would hold the shard.
void AddUncommitted(const Group& group, const Topics& topics, const OffsetFetch& request, OffsetFetchReply& reply) {
  const auto committed = static_cast<ptrdiff_t>(reply.partitions.size());
  const GroupOffsets::Entries& entries = group.offsets.committed();
  std::set<std::string> names = group.offsets.Topics();
  if (request.with_subscribed) names.merge(group.SubscribedTopics());
  for (const std::string& name : names) {
    const std::optional<Topics::Topic> topic = topics.Find(name);
    const PartitionRange added = AddedPartitions(group.offsets, topics, name);
    const PartitionRange listed = topic && request.with_subscribed ? PartitionRange{0, topic->partitions} : added;
    auto next = entries.lower_bound({name, listed.begin});
    for (PartitionName partition{name, listed.begin}; partition.second < listed.end; ++partition.second) {
      if (next != entries.end() && next->first == partition) {
        ++next;
      } else {
        reply.partitions.push_back(Lookup(&group, partition, std::nullopt, request.require_stable, nullptr, added));
      }
    }
  }
  std::ranges::inplace_merge(reply.partitions, reply.partitions.begin() + committed, {},
                             [](const auto& one) { return std::tie(one.topic, one.partition); });
}

}  // namespace

void OffsetRequests::Fetch(uint64_t token, const OffsetFetch& request) {
  Group* group = core_.Find(request.group);
  if (group != nullptr && group->share() != nullptr) group = nullptr;  // its offsets are orders: share_orders.h
  OffsetFetchReply reply;
  if (group != nullptr && (request.member || request.member_epoch >= 0)) {
    const std::string member = request.member.value_or("");
    if (group->consumer() != nullptr) reply.error = CheckEpoch(*group->consumer(), member, request.member_epoch);
    if (group->feature() != nullptr) reply.error = group->feature()->CheckFetch(member, request.member_epoch);
  }
  if (reply.error != GroupError::kNone) {
    // nothing more to say
  } else if (!request.topics) {
    if (group != nullptr) {
      reply.partitions.reserve(group->offsets.committed().size());
      for (const auto& [partition, entry] : group->offsets.committed())
        reply.partitions.push_back(Lookup(group, partition, std::nullopt, request.require_stable, &entry, {}));
      AddUncommitted(*group, topics_, request, reply);
    }
  } else {
    size_t count = 0;
    for (const OffsetFetch::Topic& topic : *request.topics) count += topic.partitions.size();
    reply.partitions.reserve(count);
    for (const OffsetFetch::Topic& topic : *request.topics) {
      if (group != nullptr) NoteFetch(core_, *group, topics_, topic.name);
      LookupTopic(group, topics_, topic, request.require_stable, reply);
    }
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

// ---- delete ----

void OffsetRequests::Delete(uint64_t token, const OffsetDelete& request) {
  Group* const group = core_.Find(request.group);
  OffsetDeleteReply reply;
  if (request.group.empty()) {
    reply.error = GroupError::kInvalidGroupId;
  } else if (group == nullptr || group->share() != nullptr) {
    reply.error = GroupError::kGroupIdNotFound;
  } else if (group->classic() != nullptr && group->HasMembers() && !group->classic()->uses_consumer_protocol()) {
    reply.error = GroupError::kNonEmptyGroup;  // which topics it uses is not known
  } else {
    for (const OffsetDelete::Topic& topic : request.topics) {
      const bool subscribed = group->IsSubscribedTo(topic.name);
      for (const int32_t partition : topic.partitions) {
        const PartitionName name{topic.name, partition};
        reply.partitions.push_back(
            {topic.name, partition, subscribed ? GroupError::kGroupSubscribedToTopic : GroupError::kNone});
        const bool held = group->offsets.Find(name) != nullptr || group->offsets.HasPending(name);
        if (subscribed || !held) continue;
        core_.Emit(OffsetRecord{{group->name, topic.name, partition}, std::nullopt});
        core_.Split(*group);
      }
    }
    StoreSights(core_, *group, topics_);
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

void OffsetRequests::EraseAll(Group& group) {
  std::set<PartitionName> names;
  for (const auto& [name, entry] : group.offsets.committed()) names.insert(name);
  for (const auto& [producer, entries] : group.offsets.pending()) {
    for (const auto& [name, entry] : entries) names.insert(name);
  }
  for (const PartitionName& name : names) {
    core_.Emit(OffsetRecord{{group.name, name.first, name.second}, std::nullopt});
    core_.Split(group);
  }
  if (!group.stored_sights.empty()) core_.Emit(PartitionMetadataRecord{group.name, std::nullopt});
}

// ---- topics that are no more ----

std::set<PartitionName> OffsetRequests::Gone(const GroupOffsets& offsets, const IsGone& is_gone,
                                             const std::string* topic) {
  std::set<PartitionName> gone;
  std::set<PartitionName> kept;
  const auto sort = [&](const GroupOffsets::Entries& entries) {
    auto next = topic == nullptr ? entries.begin() : entries.lower_bound({*topic, INT32_MIN});
    for (; next != entries.end() && (topic == nullptr || next->first.first == *topic); ++next)
      (is_gone(next->first.first, next->second) ? gone : kept).insert(next->first);
  };
  sort(offsets.committed());
  for (const auto& [producer, entries] : offsets.pending()) sort(entries);
  for (const PartitionName& partition : kept) gone.erase(partition);
  return gone;
}

// After a failback, a group goes on from the cut at the latest, unless the link brings another offset.
std::optional<CommittedOffset> OffsetRequests::CarriedOver(const PartitionName& partition,
                                                           const GroupOffsets::Entry* entry) const {
  const std::optional<Topics::Topic> topic = topics_.Find(partition.first);
  if (entry == nullptr || !topic) return std::nullopt;
  const CommittedOffset& old = entry->value;
  const std::vector<Offset> ends = topics_.CommonEnds(partition.first, old.topic.value_or(TopicId()));
  const auto index = static_cast<size_t>(partition.second);
  if (index >= ends.size()) return std::nullopt;
  CommittedOffset carried = old;
  carried.offset = std::min(old.offset, ends[index].value);
  carried.leader_epoch = -1;
  carried.commit_time = core_.now.wall;
  carried.expire_time.reset();
  carried.topic = topic->id;
  carried.copied = true;
  return carried;
}

void OffsetRequests::RestartReaders(Group& group, const std::string& topic, const std::string& cause) {
  if (!group.HasMembers() || !group.IsSubscribedTo(topic)) return;
  core_.Note(kMemberRemoved, group, "all members must join again, because " + cause);
  if (group.classic() != nullptr) return classic_.RemoveAll(group);
  if (GroupType* const type = core_.FindType(group.TypeName())) return type->RestartMembers(group);
  if (group.consumer() == nullptr) return;
  while (group.HasMembers()) consumer_.RemoveMember(group, group.consumer()->members.begin()->first);
  consumer_.AfterRemoval(group);
}

void OffsetRequests::EraseGone(const IsGone& is_gone, const TopicDeleted* deleted) {
  const std::string* const of_topic = deleted != nullptr ? &deleted->name : nullptr;
  const bool fails_back = deleted != nullptr && !topics_.CommonEnds(deleted->name, deleted->id).empty();
  std::vector<std::string> names;
  for (const auto& [name, group] : core_.groups()) names.push_back(name);
  for (const std::string& name : names) {
    Group& group = *core_.Find(name);
    if (fails_back) RestartReaders(group, deleted->name, kTopicReplaced);
    for (const auto& [topic, partition] : Gone(group.offsets, is_gone, of_topic)) {
      const auto carried = CarriedOver({topic, partition}, group.offsets.Find({topic, partition}));
      if (carried) RestartReaders(group, topic, kTopicReplaced);
      core_.Emit(OffsetRecord{{name, topic, partition}, std::nullopt});
      if (carried) core_.Emit(OffsetRecord{{name, topic, partition}, carried});
      core_.Split(group);
    }
    core_.End(&group);
  }
}

void OffsetRequests::Forget(const TopicDeleted& deleted) {
  EraseGone([&](const std::string&,
                const GroupOffsets::Entry& entry) { return entry.value.topic.value_or(deleted.id) == deleted.id; },
            &deleted);
}

bool OffsetRequests::IsOrphan(const std::string& topic, const GroupOffsets::Entry& entry) const {
  if (!core_.WasReplayed(entry)) return false;
  const std::optional<Topics::Topic> now = topics_.Find(topic);
  return !now || entry.value.topic.value_or(now->id) != now->id;
}

bool OffsetRequests::HasOrphans() const {
  const IsGone is_orphan = std::bind_front(&OffsetRequests::IsOrphan, this);
  return std::ranges::any_of(core_.groups(),
                             [&](const auto& entry) { return !Gone(entry.second->offsets, is_orphan).empty(); });
}

void OffsetRequests::DropOrphans() { EraseGone(std::bind_front(&OffsetRequests::IsOrphan, this)); }

// ---- expiry (KIP-211) ----

// A group that returns without its offsets would skip or repeat the records that are left. But groups that never return
// must not lock new ones out, so this ends once half of the groups' memory or number is taken.
bool OffsetRequests::OutlastsRetention(const Group& group, const std::string& topic, WallTime since) const {
  const Options& options = core_.options;
  if (!options.offsets_follow_topics || *options.total_bytes > BytesForGroups(options) / 2 ||
      core_.groups().size() > options.max_groups / 2)
    return false;
  // A group may have run for long without a new record to commit.
  const Milliseconds idle = core_.now.wall - (group.HasMembers() ? since : std::max(since, group.last_used));
  return idle < std::max(topics_.RecordLifetime(topic), std::chrono::ceil<Milliseconds>(options.offsets_retention));
}

bool OffsetRequests::Expired(const Group& group, const PartitionName& partition, const CommittedOffset& offset) const {
  if (group.offsets.HasPending(partition) || group.IsSubscribedTo(partition.first)) return false;
  if (offset.expire_time) return *offset.expire_time <= core_.now.wall;
  WallTime base = offset.commit_time;
  const auto* const classic = std::get_if<ClassicGroup>(&group.state);
  if (classic != nullptr && classic->protocol_type) {
    const bool empty = classic->state == ClassicState::kEmpty;
    const bool stable = classic->state == ClassicState::kStable && classic->topics_known;
    if (!empty && !stable) return false;  // its members may use any topic
    if (empty) base = classic->state_time.value_or(offset.commit_time);
  }
  return base + core_.options.offsets_retention <= core_.now.wall && !OutlastsRetention(group, partition.first, base);
}

void OffsetRequests::Expire(Group& group) {
  if (group.share() != nullptr) return;  // as in Kafka, only an operator ends it
  if (group.HasMembers()) group.last_used = core_.now.wall;
  group.offsets.DropSights(std::bind_front(&Group::IsSubscribedTo, &group));
  std::vector<PartitionName> expired;
  for (const auto& [partition, entry] : group.offsets.committed()) {
    if (Expired(group, partition, entry.value)) expired.push_back(partition);
  }
  for (const auto& [topic, partition] : expired) {
    core_.Emit(OffsetRecord{{group.name, topic, partition}, std::nullopt});
    core_.Split(group);
  }
  StoreSights(core_, group, topics_);
  const bool idle = group.classic() == nullptr || group.classic()->pending_members.empty();
  if (group.offsets.empty() && !group.HasMembers() && idle && !group.IsNothing()) core_.EmitTombstones(group);
  core_.End(&group);
}

}  // namespace chronik::groups
