// SPDX-License-Identifier: Apache-2.0
// What the parts of a coordinator share: the groups, the options, and the step under way with what it gives out. Only
// the .cc files of this folder and its tests include this.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "kernel/groups/classic_group.h"
#include "kernel/groups/consumer_group.h"
#include "kernel/groups/coordinator.h"
#include "kernel/groups/feature_group.h"
#include "kernel/groups/member_events.h"
#include "kernel/groups/offsets.h"
#include "kernel/groups/share_group.h"

namespace chronik::groups {

struct Group {
  explicit Group(std::string group_name) : name(std::move(group_name)) {}
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  const std::string name;
  // As new: an Empty classic group without protocol type.
  std::variant<ClassicGroup, ConsumerGroup, ShareGroup, std::unique_ptr<FeatureGroup>> state;
  GroupOffsets offsets;
  std::vector<TopicMetadataValue> stored_sights;  // see added_partitions.h
  uint64_t sights_renewed = 0;                    // the order of the record that last told them
  uint64_t last_append = 0;                       // sequence
  uint64_t renewed = 0;                           // the order of the record that last told all of its membership
  std::optional<Instant> wake;
  WallTime last_used;        // when the expiry of offsets last found members
  size_t counted_bytes = 0;  // in Options::total_bytes

  ClassicGroup* classic() { return std::get_if<ClassicGroup>(&state); }
  ConsumerGroup* consumer() { return std::get_if<ConsumerGroup>(&state); }
  ShareGroup* share() { return std::get_if<ShareGroup>(&state); }
  FeatureGroup* feature() const;
  std::string_view TypeName() const;  // one of kGroupTypes
  bool HasMembers() const;
  bool IsSubscribedTo(const std::string& topic) const;
  std::set<std::string> SubscribedTopics() const;  // empty if the members' protocol does not tell
  size_t bytes() const;                            // of memory, about
  // Neither durable nor of use to anybody: a name that was asked for.
  bool IsNothing() const;
};

class Core {
 public:
  Core(const Options& given_options, MakeUuid make_uuid) : options(given_options), uuid(std::move(make_uuid)) {}
  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  const Options options;
  const MakeUuid uuid;
  Now now;                    // of the step under way
  bool takes_records = true;  // Coordinator::TakesRecords
  size_t matching_cost = 0;   // of the patterns in this step

  void AddType(std::unique_ptr<GroupType> type) { types_.push_back(std::move(type)); }
  const std::vector<std::unique_ptr<GroupType>>& types() const { return types_; }
  // Null for the coordinator's own types, and for those that no feature serves.
  GroupType* FindType(std::string_view name) const;

  Group* Find(const std::string& name);
  Group& FindOrMake(const std::string& name);
  bool HasRoomForGroup() const { return groups_.size() < options.max_groups; }
  // Whether a group's members, or its offsets, may go from taking `before` bytes to `after`.
  bool MayGrow(size_t before, size_t after) const;
  const std::map<std::string, std::unique_ptr<Group>>& groups() const { return groups_; }

  // ---- a step's output ----
  // Everything between Begin and End is one unit: its records are appended together, and its answers wait for them and
  // for those of the group before; without a group, for all before.
  void Begin(Output* output) {
    output_ = output;
    matching_cost = 0;
  }
  void End(Group* group);
  // Applies the record to offsets and consumer groups; the state of a classic group is ahead of its record.
  void Emit(Record record);
  // Whether the step's append takes another record of about so many bytes.
  bool HasRoomFor(size_t bytes) const { return append_bytes_ + bytes <= options.max_append_bytes; }
  // Between records that may stand alone: if there are many, those emitted until now become an append of their own.
  void Split(Group& group);
  void EmitTransactional(ProducerId producer, int16_t epoch, OffsetRecord record);
  void EmitMarker(const EndTransaction& marker);
  // What is known already, once more.
  void EmitAgain(const Record& record) { Put(record); }
  // A record of a FeatureGroup, which its type applies itself.
  void EmitEncoded(EncodedRecord record);
  // A classic group as it is now.
  void EmitClassic(Group& group);
  uint64_t emitted_bytes() const { return emitted_bytes_; }  // ever, about
  // The group's membership goes; committed offsets stay.
  void EmitTombstones(Group& group);
  void Answer(uint64_t token, Response response);
  // Events for operators. NoteMember begins the text with the member, which must be in the group.
  void Note(EventKind kind, const Group& group, std::string text);
  void NoteSubscription(Group& group, const std::string& member, bool is_new);
  void NoteLeave(Group& group, const std::string& member, const LeaveGroup::Member& who);
  void NoteMember(EventKind kind, Group& group, const std::string& member, const std::string& action);

  // ---- records ----
  void Apply(const Record& record);
  void ApplyTransactional(ProducerId producer, const OffsetRecord& record);
  void ApplyMarker(ProducerId producer, bool commit);
  // The group becomes as new, but for its offsets.
  void DropState(Group& group);
  void EndReplay() { last_replayed_ = order_; }
  bool WasReplayed(const GroupOffsets::Entry& entry) const { return entry.order <= last_replayed_; }
  // Greater than that of all records until now; what comes later has one that is no less.
  uint64_t NextOrder() { return ++order_; }
  uint64_t order() const { return order_; }

  // ---- time ----
  // The group is to be looked at then, or earlier.
  void WakeBy(Group& group, Instant deadline);
  void SetWake(Group& group, std::optional<Instant> deadline);
  std::optional<Instant> next_wake() const;
  Group* TakeDue();  // a group whose time has come; it is not waiting any more

  // After a change of the group: counts its memory, and forgets it if it IsNothing().
  void Forget(const std::string& name);
  bool HasOpenTransactions(ProducerId producer) const { return open_transactions_.contains(producer); }
  uint64_t last_sequence() const { return last_sequence_; }

 private:
  void Put(const Record& record);
  void Count(Group& group, size_t bytes) const;
  void FinishAppend(Group* group);
  void ApplyClassic(const ClassicGroupRecord& record);
  void ApplySights(const PartitionMetadataRecord& record);
  void ApplyConsumer(const Record& record);
  template <class ShareRecord>
  void ApplyShare(const ShareRecord& record);

  std::vector<std::unique_ptr<GroupType>> types_;
  std::map<std::string, std::unique_ptr<Group>> groups_;
  std::map<ProducerId, std::set<std::string>> open_transactions_;  // the groups that each has offsets in
  std::set<std::pair<Instant, std::string_view>> wakes_;
  uint64_t order_ = 0;          // of records applied
  uint64_t last_replayed_ = 0;  // before this coordinator's own
  uint64_t last_sequence_ = 0;

  Output* output_ = nullptr;
  Append append_;
  size_t append_bytes_ = 0;
  uint64_t emitted_bytes_ = 0;
  std::vector<std::pair<uint64_t, Response>> answers_;
};

}  // namespace chronik::groups
