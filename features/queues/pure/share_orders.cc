// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_orders.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "kernel/groups/copied_offset.h"

namespace chronik::groups {
namespace {

using OrderKind = share::Order::Kind;

constexpr std::array<std::string_view, 4> kOrderNames = {"start ", "keep ", "delete ", "join "};
constexpr std::chrono::milliseconds kOrdersRetry{500};
constexpr std::chrono::seconds kOrdersInterval{10};
constexpr std::chrono::minutes kSaveStartInterval{1};

share::Order OrderOf(const CommittedOffset& stored) {
  share::Order order{OrderKind::kKeep, 0, Offset(stored.offset), -1, stored.leader_epoch};
  const std::string& text = stored.metadata;
  for (size_t i = 0; i < kOrderNames.size(); ++i) {
    if (!text.starts_with(kOrderNames[i])) continue;
    order.kind = static_cast<OrderKind>(i);
    std::from_chars(text.data() + kOrderNames[i].size(), text.data() + text.size(), order.epoch);
  }
  return order;
}

// A report covers all partitions of the group, so the loads of others are dropped.
void NoteLoads(ShareGroup& state, const SharesReported& reported, Instant now) {
  auto before = std::exchange(RuntimeOf(state).loads, {});
  for (const ShareOffsetsReply::Partition& one : reported.partitions) {
    const std::pair key(one.topic_id, one.partition);
    ShareLoad& load = RuntimeOf(state).loads[key] = before[key];
    if (load.Note(one.report, now)) state.topics_version.reset();
  }
}

}  // namespace

Group* ShareOrders::Find(const std::string& name) const {
  Group* const group = core_.Find(name);
  return group != nullptr && group->share() != nullptr && !group->share()->deleted() ? group : nullptr;
}

GroupError ShareOrders::CheckName(const std::string& name) const {
  if (name.empty() || name.size() > kMaxGroupNameBytes) return GroupError::kInvalidGroupId;
  Group* const group = core_.Find(name);
  if (group == nullptr) return core_.HasRoomForGroup() ? GroupError::kNone : GroupError::kPolicyViolation;
  return group->share() != nullptr ? GroupError::kNone : GroupError::kGroupIdNotFound;
}

Group& ShareOrders::FindOrCreate(const std::string& name) {
  if (Find(name) == nullptr) core_.Emit(ShareGroupRecord{name, ShareGroupValue{1}});
  return core_.FindOrMake(name);
}

void ShareOrders::SendIn(Group& group, Duration delay) {
  std::optional<Instant>& next = RuntimeOf(*group.share()).next_orders;
  next = std::min(next.value_or(Instant::max()), core_.now.mono + delay);
  core_.WakeBy(group, *next);
}

bool ShareOrders::HasRoom(const Group& group, size_t orders) const {
  constexpr size_t kOrderBytes = 512;
  const GroupOffsets& offsets = group.offsets;
  return orders == 0 || (offsets.size() + orders <= core_.options.max_group_offsets &&
                         core_.MayGrow(offsets.bytes(), offsets.bytes() + orders * kOrderBytes));
}

void ShareOrders::Store(Group& group, const PartitionName& partition, std::optional<TopicId> topic,
                        const share::Order& order, bool copied) {
  const std::string metadata =
      std::string(kOrderNames.at(static_cast<size_t>(order.kind))) + std::to_string(order.epoch);
  core_.Emit(OffsetRecord{
      {group.name, partition.first, partition.second},
      CommittedOffset{order.start.value, order.leader_epoch, metadata, core_.now.wall, std::nullopt, topic, copied}});
  core_.Split(group);
  group.share()->topics_version.reset();
}

void ShareOrders::Give(Group& group, const PartitionName& partition, std::optional<TopicId> topic, OrderKind kind,
                       Offset start, bool copied) {
  Store(group, partition, topic, {kind, ++*core_.options.order_epoch, start}, copied);
  RuntimeOf(*group.share()).starting = true;
  SendIn(group, Duration(0));
}

// A partition that is added while the group consumes its topic starts at its beginning: producers may find it first.
std::optional<std::vector<int32_t>> ShareOrders::StartTopic(Group& group, const Topics::Topic& topic) {
  std::vector<int32_t> started;
  std::vector<int32_t> missing;
  for (int32_t partition = 0; partition < topic.partitions; ++partition) {
    const GroupOffsets::Entry* const entry = group.offsets.Find({topic.name, partition});
    // This node's metadata may be the older one. Otherwise the order is about to be dropped as an orphan.
    if (entry != nullptr && entry->value.topic != topic.id && core_.WasReplayed(*entry)) return std::vector<int32_t>();
    const OrderKind kind =
        entry != nullptr && entry->value.topic == topic.id ? OrderOf(entry->value).kind : OrderKind::kDelete;
    if (kind == OrderKind::kKeep) started.push_back(partition);
    if (kind == OrderKind::kDelete) missing.push_back(partition);
    if (kind != OrderKind::kDelete && entry->value.copied)
      Store(group, {topic.name, partition}, topic.id, OrderOf(entry->value));
  }
  if (!HasRoom(group, missing.size())) return std::nullopt;
  const Offset start(std::ssize(missing) < topic.partitions ? 0 : -1);
  for (const int32_t partition : missing) {
    // Without a pending deletion, progress on the partition means that this coordinator's log has lost the order.
    const bool replaces = group.offsets.Find({topic.name, partition}) != nullptr;
    Give(group, {topic.name, partition}, topic.id, replaces ? OrderKind::kStart : OrderKind::kJoin, start);
  }
  return started;
}

void ShareOrders::DeleteGroup(Group& group) {
  if (group.offsets.empty()) return core_.EmitTombstones(group);
  for (const auto& [partition, entry] : GroupOffsets::Entries(group.offsets.committed()))
    Give(group, partition, entry.value.topic, OrderKind::kDelete, Offset(-1));
  core_.Emit(ShareGroupRecord{group.name, ShareGroupValue{0}});
}

void ShareOrders::List(uint64_t token, const ShareOffsets& request) {
  Group* const group = core_.Find(request.group);
  ShareOffsetsReply reply{GroupError::kNone, request};
  if (group != nullptr && group->share() != nullptr) {
    for (const auto& [name, entry] : group->offsets.committed())
      reply.partitions.push_back(
          {name.first, entry.value.topic.value_or(TopicId()), name.second, OrderOf(entry.value)});
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

// Returns whether the partition has nothing left to do or to tell.
bool ShareOrders::TakeReport(Group& group, const ShareOffsetsReply::Partition& reported) {
  const PartitionName name{reported.topic, reported.partition};
  const GroupOffsets::Entry* const entry = group.offsets.Find(name);
  if (entry == nullptr) return true;
  const share::Order order = OrderOf(entry->value);
  const share::Report& report = reported.report;
  if (report.error && report.error->code == ErrorCode::kPolicyViolation) {
    RuntimeOf(*group.share()).refusals[reported.topic] = report.error->message;
    return true;
  }
  if (report.error || order.epoch != reported.order.epoch || !core_.takes_records) return false;

  const bool due =
      !group.HasMembers() || std::chrono::abs(core_.now.wall - entry->value.commit_time) >= kSaveStartInterval;
  if (order.kind == OrderKind::kDelete) {
    core_.Emit(OffsetRecord{{group.name, name.first, name.second}, std::nullopt});
    core_.Split(group);
  } else if (order.starts() || report.start < order.start || (report.start > order.start && due)) {
    Store(group, name, reported.topic_id, {OrderKind::kKeep, order.epoch, report.start, -1, report.leader_epoch},
          entry->value.copied);
  }
  return true;
}

void ShareOrders::OnReported(const SharesReported& reported) {
  Group* const group = core_.Find(reported.group);
  if (group == nullptr || group->share() == nullptr) return;
  ShareGroup& state = *group->share();
  RuntimeOf(state).starting = false;
  RuntimeOf(state).refusals.clear();
  NoteLoads(state, reported, core_.now.mono);
  bool settled = true;
  for (const ShareOffsetsReply::Partition& partition : reported.partitions) settled &= TakeReport(*group, partition);
  const bool locked = std::ranges::any_of(reported.partitions, [](const auto& one) { return one.report.locks > 0; });

  if (state.deleted() && group->offsets.empty() && core_.takes_records) {
    core_.EmitTombstones(*group);
  } else if (!settled || state.deleted()) {
    SendIn(*group, kOrdersRetry);
  } else if (group->HasMembers() || locked || !RuntimeOf(state).refusals.empty()) {
    SendIn(*group, state.members.size() > 1 ? kShareLoadInterval : kOrdersInterval);
  }
  core_.End(group);
}

// The other partitions of a topic that is new to the group start where share.auto.offset.reset says.
void ShareOrders::Alter(uint64_t token, const AlterShareOffsets& request) {
  GroupError error = CheckName(request.group);
  Group* const group = error == GroupError::kNone ? &FindOrCreate(request.group) : nullptr;
  if (group != nullptr && group->HasMembers()) error = GroupError::kNonEmptyGroup;
  std::map<std::string, TopicId> known;
  for (const auto& [partition, start] : request.starts) {
    if (error != GroupError::kNone || known.contains(partition.first)) continue;
    const std::optional<Topics::Topic> topic = topics_.Find(partition.first);
    if (!topic) {
      error = GroupError::kUnknownTopicOrPartition;
    } else if (StartTopic(*group, *topic)) {
      known[topic->name] = topic->id;
    } else {
      error = GroupError::kGroupMaxSizeReached;
    }
  }
  for (const auto& [partition, start] : request.starts) {
    if (error == GroupError::kNone) Give(*group, partition, known.at(partition.first), OrderKind::kStart, start);
  }
  core_.Answer(token, OffsetDeleteReply{error, {}});
  core_.End(group);
}

void ShareOrders::Copy(uint64_t token, const CopyOffsets& request) {
  CopyOffsetsReply reply{CheckName(request.group)};
  Group* const group = reply.error == GroupError::kNone ? &FindOrCreate(request.group) : nullptr;
  if (reply.error == GroupError::kGroupIdNotFound) reply = AllOwn(request);
  for (size_t i = 0; group != nullptr && i < request.partitions.size(); ++i) {
    const CopyOffsets::Partition& one = request.partitions[i];
    const PartitionName name{one.topic, one.partition};
    const bool in_use = group->share()->IsSubscribedTo(one.topic);
    if (!TakesCopy(group->offsets, request, one, in_use, core_.now.wall, reply)) continue;
    if (group->offsets.Find(name) != nullptr || HasRoom(*group, 1)) {
      Give(*group, name, one.topic_id, OrderKind::kStart, Offset(one.offset), !in_use);
    } else {
      reply.error = GroupError::kGroupMaxSizeReached;
    }
  }
  core_.Answer(token, reply);
  core_.End(group);
}

void ShareOrders::Delete(uint64_t token, const DeleteShareOffsets& request) {
  Group* const group = Find(request.group);
  OffsetDeleteReply reply;
  if (group == nullptr) {
    reply.error = request.group.empty() ? GroupError::kInvalidGroupId : GroupError::kGroupIdNotFound;
  } else if (group->HasMembers()) {
    reply.error = GroupError::kNonEmptyGroup;
  } else {
    std::set<std::string> absent = request.topics;
    for (const auto& [partition, entry] : GroupOffsets::Entries(group->offsets.committed())) {
      if (!request.topics.contains(partition.first) || OrderOf(entry.value).kind == OrderKind::kDelete) continue;
      absent.erase(partition.first);
      Give(*group, partition, entry.value.topic, OrderKind::kDelete, Offset(-1));
    }
    for (const std::string& topic : absent)
      reply.partitions.push_back({topic, -1, GroupError::kUnknownTopicOrPartition});
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

}  // namespace chronik::groups
