// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/streams_group.h"

#include "features/streams/pure/requests.h"

namespace chronik::streams {
namespace {

using groups::GroupError;

size_t BytesOfTasks(const Tasks& tasks) {
  size_t bytes = 0;
  for (const Task& task : tasks.active) bytes += BytesOfTask(task.subtopology);
  for (const Task& task : tasks.standby) bytes += BytesOfTask(task.subtopology);
  return bytes;
}

// The active tasks come last, because a member may be revoking one while it has its standby task.
void ForEachHeld(const CurrentAssignment& current, const auto& visit) {
  for (const Task& task : current.assigned.standby) visit(task, Role::kStandby);
  for (const Task& task : current.revoking.standby) visit(task, Role::kStandby);
  for (const auto& [task, epoch] : current.active_since) visit(task, Role::kActive);
}

template <class Value>
const Value& FindOrEmpty(const std::map<std::string, Value>& values, const std::string& member) {
  static const Value kEmpty;
  const auto found = values.find(member);
  return found != values.end() ? found->second : kEmpty;
}

}  // namespace

size_t BytesOf(const std::string& id, const Member& member) {
  constexpr size_t kMemberBytes = 1200;  // its entries in the group's four maps
  constexpr size_t kTagBytes = 100;
  size_t bytes = kMemberBytes + 5 * id.size() + 2 * member.instance.value_or("").size() +
                 member.rack.value_or("").size() + member.client_id.size() + member.client_host.size() +
                 member.process.size();
  if (member.endpoint) bytes += member.endpoint->host.size();
  for (const auto& [key, value] : member.tags) bytes += kTagBytes + key.size() + value.size();
  return bytes;
}

StreamsGroup* StreamsGroup::Of(const groups::Group* group) {
  return group != nullptr ? dynamic_cast<StreamsGroup*>(group->feature()) : nullptr;
}

// ---- records ----

void StreamsGroup::Apply(const Record& record) {
  std::visit([this](const auto& one) { Set(one); }, record);
}

void StreamsGroup::Set(const TopologyRecord& record) {
  topology_ = record.value;
  topology_bytes_ = topology_ ? BytesOf(*topology_) : 0;
  layout_.reset();
  readers_.clear();
  if (!topology_) return;
  for (const Subtopology& subtopology : topology_->subtopologies) {
    for (const std::string& topic : InputsOf(subtopology)) readers_[topic].insert(subtopology.subtopology_id);
  }
}

void StreamsGroup::Set(const MemberRecord& record) {
  if (const auto old = members_.extract(record.member)) {
    member_bytes_ -= BytesOf(record.member, old.mapped());
    const std::string* const holder = HolderOf(old.mapped().instance);
    if (holder != nullptr && *holder == record.member) static_members_.erase(*old.mapped().instance);
  }
  if (!record.value) return;
  members_[record.member] = *record.value;
  member_bytes_ += BytesOf(record.member, *record.value);
  if (record.value->instance) static_members_[*record.value->instance] = record.member;
}

void StreamsGroup::Set(const TargetRecord& record) {
  if (const auto old = targets_.extract(record.member)) task_bytes_ -= BytesOfTasks(old.mapped());
  if (record.value) task_bytes_ += BytesOfTasks(targets_[record.member] = *record.value);
}

void StreamsGroup::Set(const CurrentRecord& record) {
  if (const auto old = currents_.extract(record.member)) {
    task_bytes_ -= BytesOfTasks(old.mapped().assigned) + BytesOfTasks(old.mapped().revoking);
    ForEachHeld(old.mapped(), [&](const Task& task, Role) {
      holders_[task].erase(record.member);
      if (holders_[task].empty()) holders_.erase(task);
    });
  }
  if (!record.value) return;
  const std::string& member = currents_.emplace(record.member, *record.value).first->first;
  task_bytes_ += BytesOfTasks(record.value->assigned) + BytesOfTasks(record.value->revoking);
  ForEachHeld(*record.value, [&](const Task& task, Role role) { holders_[task][member] = role; });
}

std::vector<groups::EncodedRecord> StreamsGroup::Records() const {
  std::vector<groups::EncodedRecord> records;
  const auto add = [&](const Record& record) { records.push_back(EncodeRecord(name_, record)); };
  add(GroupRecord{value_});
  add(TargetEpochRecord{target_epoch_});
  if (topology_) add(TopologyRecord{topology_});
  for (const auto& [id, member] : members_) add(MemberRecord{id, member});
  for (const auto& [id, target] : targets_) add(TargetRecord{id, target});
  for (const auto& [id, current] : currents_) add(CurrentRecord{id, current});
  return records;
}

// ---- members and tasks ----

const Tasks& StreamsGroup::TargetOf(const std::string& member) const { return FindOrEmpty(targets_, member); }

const CurrentAssignment& StreamsGroup::CurrentOf(const std::string& member) const {
  return FindOrEmpty(currents_, member);
}

const std::string* StreamsGroup::HolderOf(const std::optional<std::string>& instance) const {
  const auto found = instance ? static_members_.find(*instance) : static_members_.end();
  return found != static_members_.end() ? &found->second : nullptr;
}

bool StreamsGroup::IsFreeFor(const std::string& member, const Task& task, Role role) const {
  const auto holders = holders_.find(task);
  return holders == holders_.end() || std::ranges::none_of(holders->second, [&](const auto& holder) {
           if (holder.first == member) return false;
           return (role == Role::kActive && holder.second == Role::kActive) ||
                  FindOrEmpty(members_, std::string(holder.first)).process == members_.at(member).process;
         });
}

const Result<Layout>& StreamsGroup::LayoutIn(const groups::Topics& topics) {
  if (layout_ && layout_version_ == topics.Version()) return *layout_;
  layout_version_ = topics.Version();
  const int64_t hash = HashOfTopics(*topology_, topics);
  if (!layout_ || hash != layout_hash_) layout_.emplace(LayOut(*topology_, topics));
  layout_hash_ = hash;
  return *layout_;
}

std::string_view StreamsGroup::TypeName() const { return kStreamsType; }

std::string_view StreamsGroup::StateName() const {
  if (members_.empty()) return "Empty";
  if (!topology_ || topology_->epoch != value_.validated_topology_epoch) return "NotReady";
  if (value_.epoch > target_epoch_) return "Assigning";
  const bool stable = std::ranges::all_of(members_, [this](const auto& member) {
    const CurrentAssignment& current = CurrentOf(member.first);
    return current.state == MemberState::kStable && current.epoch == target_epoch_;
  });
  return stable ? "Stable" : "Reconciling";
}

groups::Client StreamsGroup::ClientOf(const std::string& member) const {
  return {members_.at(member).client_id, members_.at(member).client_host};
}

// ---- offsets ----

std::set<std::string> StreamsGroup::SubscribedTopics() const {
  std::set<std::string> topics;
  for (const auto& [topic, subtopologies] : readers_) topics.insert(topic);
  return topics;
}

bool StreamsGroup::HasRunSince(const CurrentAssignment& current, const std::string& topic, int32_t partition,
                               int32_t epoch) const {
  return std::ranges::any_of(FindOrEmpty(readers_, topic), [&](const std::string& subtopology) {
    const auto since = current.active_since.find({subtopology, partition});
    return since != current.active_since.end() && since->second <= epoch;
  });
}

// A member's epoch may rise while its commit is on the way. Refusing that commit would abort a transaction for no
// reason, so it counts if the member has run the tasks ever since.
GroupError StreamsGroup::CheckCommit(const groups::OffsetCommit& request) const {
  if (request.generation < 0 && members_.empty()) return GroupError::kNone;  // an administrator's
  const GroupError error = CheckFetch(request.member, request.generation);
  const CurrentAssignment& current = CurrentOf(request.member);
  if (error != GroupError::kStaleMemberEpoch || request.generation > current.epoch) return error;
  for (const groups::OffsetCommit::Topic& topic : request.topics) {
    for (const groups::OffsetCommit::Partition& partition : topic.partitions) {
      if (!HasRunSince(current, topic.name, partition.partition, request.generation)) return error;
    }
  }
  return GroupError::kNone;
}

GroupError StreamsGroup::CheckFetch(const std::string& member, int32_t epoch) const {
  if (!members_.contains(member)) return GroupError::kUnknownMemberId;
  return epoch == CurrentOf(member).epoch ? GroupError::kNone : GroupError::kStaleMemberEpoch;
}

}  // namespace chronik::streams
