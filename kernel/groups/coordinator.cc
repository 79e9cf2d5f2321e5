// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/coordinator.h"

#include <algorithm>

#include "kernel/base/invariant.h"
#include "kernel/groups/classic_protocol.h"
#include "kernel/groups/consumer_classic_members.h"
#include "kernel/groups/consumer_protocol.h"
#include "kernel/groups/core.h"
#include "kernel/groups/lost_records.h"
#include "kernel/groups/offset_requests.h"

namespace chronik::groups {

Coordinator::Coordinator(const Options& options, const Topics& topics, MakeUuid make_uuid, const GroupTypes& types)
    : core_(std::make_unique<Core>(options, std::move(make_uuid))),
      classic_(std::make_unique<ClassicProtocol>(*core_)),
      consumer_(std::make_unique<ConsumerProtocol>(*core_, topics, *classic_)),
      classic_members_(std::make_unique<ConsumerClassicMembers>(*core_, topics, *classic_, *consumer_)),
      offsets_(std::make_unique<OffsetRequests>(*core_, topics, *classic_, *consumer_)),
      lost_records_(std::make_unique<LostRecords>(*core_, topics, *offsets_)) {
  for (const MakeGroupType& make : types) core_->AddType(make(*core_, topics));
  CHRONIK_CHECK(options.max_offset_metadata_bytes <= kMaxNameBytes) << "offset metadata does not fit its record";
}

Coordinator::~Coordinator() = default;

// ---- replay ----

Status Coordinator::Replay(ByteView key, std::optional<ByteView> value) {
  const Result<std::optional<Record>> record = DecodeRecord(key, value);
  if (!record) return record.error();
  if (!*record) {
    for (const auto& type : core_->types()) CHRONIK_RETURN_IF_ERROR(type->Replay(key, value));
    return lost_records_->Replay(key, value);
  }
  core_->Apply(**record);
  const std::string name = std::visit(
      [](const auto& r) {
        if constexpr (requires { r.key; }) {
          return r.key.group;
        } else {
          return r.group;
        }
      },
      **record);
  core_->Forget(name);
  return {};
}

Status Coordinator::ReplayTransactional(ProducerId producer, ByteView key, std::optional<ByteView> value) {
  const Result<std::optional<Record>> record = DecodeRecord(key, value);
  if (!record) return record.error();
  if (!*record) return {};
  const auto* const offset = std::get_if<OffsetRecord>(&**record);
  if (offset == nullptr) return Error{ErrorCode::kCorrupt, "a transaction holds something else than offsets"};
  core_->ApplyTransactional(producer, *offset);
  return {};
}

void Coordinator::ReplayMarker(ProducerId producer, bool commit) { core_->ApplyMarker(producer, commit); }

void Coordinator::Start(Now now) {
  core_->now = now;
  for (const auto& [name, group] : core_->groups()) {
    if (group->classic() != nullptr) {
      classic_->Start(*group);
    } else if (group->consumer() != nullptr) {
      consumer_->Start(*group);
    } else if (GroupType* const type = core_->FindType(group->TypeName())) {
      type->Start(*group);
    }
    offsets_->Start(*group);
  }
  next_expiry_ = now.mono + core_->options.expiry_interval;
  core_->EndReplay();
}

void Coordinator::TakesRecords(bool takes) { core_->takes_records = takes; }

bool Coordinator::HasOrphans() const { return offsets_->HasOrphans() || lost_records_->HasOrphans(); }

bool Coordinator::HasApplied(const LogsShortened& request) const { return lost_records_->HasApplied(request); }

// ---- steps ----

void Coordinator::Step(uint64_t token, const Request& request, Now now, Output* output) {
  CHRONIK_CHECK(next_expiry_) << "Step before Start";
  core_->now = now;
  core_->Begin(output);
  struct Visitor {
    Coordinator& self;
    uint64_t token;
    const Request& request;
    Output* output;
    void operator()(const Tick&) const {
      self.WakeGroups(*output);
      self.ExpireOffsets();
    }
    void operator()(const JoinGroup& r) const {
      Group* const group = self.FindConsumers(r.group);
      group != nullptr ? self.classic_members_->Join(token, r, *group) : self.classic_->Join(token, r);
    }
    void operator()(const SyncGroup& r) const {
      Group* const group = self.FindConsumers(r.group);
      group != nullptr ? self.classic_members_->Sync(token, r, *group) : self.classic_->Sync(token, r);
    }
    void operator()(const Heartbeat& r) const {
      Group* const group = self.FindConsumers(r.group);
      group != nullptr ? self.classic_members_->Beat(token, r, *group) : self.classic_->Beat(token, r);
    }
    void operator()(const LeaveGroup& r) const {
      Group* const group = self.FindConsumers(r.group);
      group != nullptr ? self.classic_members_->Leave(token, r, *group) : self.classic_->Leave(token, r);
    }
    void operator()(const OffsetCommit& r) const {
      const std::optional<OffsetCommit> lowered = self.lost_records_->Lowered(r);
      self.offsets_->Commit(token, lowered ? *lowered : r);
    }
    void operator()(const TxnOffsetCommit& r) const {
      std::optional<OffsetCommit> lowered = self.lost_records_->Lowered(r.commit);
      if (!lowered) return self.offsets_->CommitInTransaction(token, r);
      TxnOffsetCommit changed = r;
      changed.commit = *std::move(lowered);
      self.offsets_->CommitInTransaction(token, changed);
    }
    void operator()(const EndTransaction& r) const { self.offsets_->End(token, r); }
    void operator()(const OffsetFetch& r) const { self.offsets_->Fetch(token, r); }
    void operator()(const OffsetDelete& r) const { self.offsets_->Delete(token, r); }
    void operator()(const DeleteGroups& r) const { self.Delete(token, r); }
    void operator()(const ListGroups& r) const { self.List(token, r); }
    void operator()(const DescribeGroups& r) const { self.Describe(token, r); }
    void operator()(const ConsumerGroupHeartbeat& r) const { self.consumer_->Beat(token, r); }
    void operator()(const ConsumerGroupDescribe& r) const { self.DescribeConsumers(token, r); }
    void operator()(const CopyOffsets& r) const {
      r.share ? self.PassOn(kShareType, token, r) : self.offsets_->Copy(token, r);
    }
    void operator()(const FeatureRequest& r) const { self.PassOn(r.type, token, request); }
    void operator()(const Request& other) const { self.PassOn(kShareType, token, other); }
    void operator()(const TopicDeleted& r) const {
      self.offsets_->Forget(r);
      self.lost_records_->Forget(r.id);
    }
    void operator()(const DropOrphans&) const {
      self.offsets_->DropOrphans();
      self.lost_records_->DropOrphans();
    }
    void operator()(const LogsShortened& r) const { self.lost_records_->Apply(r); }
    void operator()(const Renew& r) const { self.RenewPortion(r.begins, output); }
  };
  std::visit(Visitor{*this, token, request, output}, request);
  core_->Begin(nullptr);
}

void Coordinator::PassOn(std::string_view type_name, uint64_t token, const Request& request) {
  if (GroupType* const type = core_->FindType(type_name)) return type->Step(token, request);
  core_->Answer(token, Refused(request, GroupError::kUnsupportedVersion));
  core_->End(nullptr);
}

Group* Coordinator::FindConsumers(const std::string& name) const {
  Group* const group = core_->Find(name);
  return group != nullptr && group->consumer() != nullptr && group->HasMembers() ? group : nullptr;
}

// Each once: time stands still within a step, and one may want to be looked at again at once.
void Coordinator::WakeGroups(Output& output) {
  std::vector<std::string> due;
  while (const Group* const group = core_->TakeDue()) due.push_back(group->name);
  for (const std::string& name : due) {
    Group* const group = core_->Find(name);
    if (group == nullptr) continue;
    if (group->classic() != nullptr) {
      classic_->Wake(*group);
    } else if (group->consumer() != nullptr) {
      consumer_->Wake(*group);
    } else {
      core_->FindType(group->TypeName())->Wake(*group, output);
    }
  }
}

void Coordinator::ExpireOffsets() {
  if (core_->now.mono < *next_expiry_) return;
  next_expiry_ = core_->now.mono + core_->options.expiry_interval;
  std::vector<std::string> names;
  for (const auto& [name, group] : core_->groups()) names.push_back(name);
  for (const std::string& name : names) offsets_->Expire(*core_->Find(name));
}

std::optional<Instant> Coordinator::next_deadline() const {
  const std::optional<Instant> wake = core_->next_wake();
  if (!next_expiry_ || !wake) return next_expiry_ ? next_expiry_ : wake;
  return std::min(*wake, *next_expiry_);
}

void Coordinator::Abandon(GroupError error, Output* output) {
  Output given;
  core_->Begin(&given);
  for (const auto& [name, group] : core_->groups()) {
    if (group->classic() != nullptr) classic_->Abandon(*group, error);
  }
  core_->End(nullptr);
  core_->Begin(nullptr);
  for (Reply& reply : given.replies) output->replies.push_back({reply.token, 0, std::move(reply.response)});
}

// ---- requests about groups ----

void Coordinator::Describe(uint64_t token, const DescribeGroups& request) {
  DescribeGroupsReply reply;
  for (const std::string& name : request.groups) reply.groups.push_back(classic_->Describe(name));
  core_->Answer(token, std::move(reply));
  core_->End(nullptr);
}

void Coordinator::DescribeConsumers(uint64_t token, const ConsumerGroupDescribe& request) {
  ConsumerGroupDescribeReply reply;
  for (const std::string& name : request.groups) reply.groups.push_back(consumer_->Describe(name));
  core_->Answer(token, std::move(reply));
  core_->End(nullptr);
}

namespace {

ListGroupsReply::Group Listed(Group& group) {
  if (const ClassicGroup* const classic = group.classic())
    return {group.name, classic->protocol_type.value_or(""), std::string(StateName(classic->state)), "classic"};
  const std::string type(group.TypeName());
  const std::string_view state = group.feature() != nullptr ? group.feature()->StateName()
                                 : group.share() != nullptr ? group.share()->StateName()
                                                            : group.consumer()->StateName();
  return {group.name, type, std::string(state), type};
}

}  // namespace

void Coordinator::List(uint64_t token, const ListGroups& request) {
  ListGroupsReply reply;
  for (const auto& [name, group] : core_->groups()) {
    if (group->share() != nullptr && group->share()->deleted()) continue;
    ListGroupsReply::Group listed = Listed(*group);
    if (request.states && !request.states->contains(listed.state)) continue;
    if (request.types && !request.types->contains(listed.type)) continue;
    reply.groups.push_back(std::move(listed));
  }
  core_->Answer(token, std::move(reply));
  core_->End(nullptr);
}

void Coordinator::Delete(uint64_t token, const DeleteGroups& request) {
  DeleteGroupsReply reply;
  for (const std::string& name : request.groups) {
    Group* const group = core_->Find(name);
    GroupType* const type = group != nullptr ? core_->FindType(group->TypeName()) : nullptr;
    GroupError error = GroupError::kNone;
    if (group == nullptr || (group->share() != nullptr && group->share()->deleted())) {
      error = GroupError::kGroupIdNotFound;
    } else if (group->HasMembers()) {
      error = GroupError::kNonEmptyGroup;
    } else if (group->share() != nullptr && type == nullptr) {
      error = GroupError::kUnsupportedVersion;
    } else if (type != nullptr && type->Delete(*group)) {
      core_->End(group);
    } else {
      offsets_->EraseAll(*group);
      core_->EmitTombstones(*group);
      core_->End(group);
    }
    reply.groups.push_back({name, error});
  }
  core_->Answer(token, std::move(reply));
  core_->End(nullptr);
}

// ---- for tests ----

size_t Coordinator::group_count() const { return core_->groups().size(); }

namespace {

using State = std::map<std::string, std::string>;

void Put(State* state, const std::string& group, const GroupOffsets::Entries& entries, int64_t producer) {
  for (const auto& [partition, entry] : entries) {
    const CommittedOffset& v = entry.value;
    const std::string key = "offset " + group + ' ' + partition.first + ' ' + std::to_string(partition.second);
    (*state)[key + " of " + std::to_string(producer)] =
        EncodeRecord(OffsetRecord{{group, partition.first, partition.second}, v}).value.value_or("");
  }
}

void Put(State* state, const std::string& name, const ClassicGroup& group) {
  if (!group.IsSettled()) {
    (*state)["group " + name] = "rebalancing";
  } else if (group.generation > 0) {
    (*state)["group " + name] = EncodeRecord(ClassicGroupRecord{name, group.ToValue()}).value.value_or("");
  }
}

void Put(State* state, const std::string& name, const ConsumerGroup& group) {
  const auto put = [&](const std::string& key, const Record& record) {
    (*state)[key + ' ' + name] = EncodeRecord(record).value.value_or("");
  };
  put("consumer group", ConsumerGroupRecord{name, ConsumerGroupValue{group.epoch, group.metadata_hash}});
  put("target epoch", TargetEpochRecord{name, group.target_epoch});
  for (const auto& [id, value] : group.members) put("member " + id, ConsumerMemberRecord{name, id, value});
  for (const auto& [id, value] : group.targets) put("target " + id, TargetMemberRecord{name, id, value});
  for (const auto& [id, value] : group.currents) put("current " + id, CurrentAssignmentRecord{name, id, value});
  for (const auto& [id, value] : group.patterns) put("pattern " + id, PatternRecord{name, id, value});
  for (const auto& [instance, id] : group.static_members) (*state)["instance " + instance + ' ' + name] = id;
}

void Put(State* state, const std::string& name, const ShareGroup& group) {
  (*state)["share group " + name] = EncodeRecord(ShareGroupRecord{name, group.value}).value.value_or("");
  for (const auto& [id, value] : group.members)
    (*state)["member " + id + ' ' + name] = EncodeRecord(ShareMemberRecord{name, id, value}).value.value_or("");
}

void Put(State* state, const std::string& /*name*/, const std::unique_ptr<FeatureGroup>& group) {
  for (const EncodedRecord& record : group->Records()) (*state)["record " + record.key] = record.value.value_or("");
}

}  // namespace

std::map<std::string, std::string> Coordinator::DurableState() const {
  State state;
  for (const auto& [name, group] : core_->groups()) {
    Put(&state, name, group->offsets.committed(), -1);
    for (const TopicMetadataValue& sight : group->stored_sights)
      state["sight " + name + ' ' + sight.name] = std::to_string(sight.partitions);
    for (const auto& [producer, entries] : group->offsets.pending()) Put(&state, name, entries, producer.value);
    std::visit([&, &group_name = name](const auto& membership) { Put(&state, group_name, membership); }, group->state);
  }
  return state;
}

}  // namespace chronik::groups
