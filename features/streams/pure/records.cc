// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/records.h"

#include <concepts>
#include <format>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "kernel/base/record_wire.h"

namespace chronik::streams {
namespace {

using KeyValue = protocol::StreamsGroupHeartbeatRequest::KeyValue;
using CopartitionGroup = protocol::StreamsGroupHeartbeatRequest::CopartitionGroup;

constexpr uint32_t kValidatedTopologyEpochTag = 0;  // of a group
constexpr uint32_t kAssignmentConfigsTag = 1;
constexpr uint32_t kHasRunTag = 10000;        // far from those that Kafka will use
constexpr uint32_t kAssignmentEpochsTag = 0;  // of task ids
constexpr int8_t kNull = -1;                  // precedes a nullable struct
constexpr int8_t kNotNull = 1;

struct TaskIds {
  std::string subtopology_id;
  std::vector<int32_t> partitions;
  std::vector<int32_t> epochs;  // only of active tasks in a current assignment
};

// The fields of the structs that have no tagged ones, in their stored order.
template <class Self, class Struct>
concept Is = std::same_as<std::remove_const_t<Self>, Struct>;

auto FieldsOf(Is<KeyValue> auto& v) { return std::tie(v.key, v.value); }
auto FieldsOf(Is<Endpoint> auto& v) { return std::tie(v.host, v.port); }
auto FieldsOf(Is<InternalTopic> auto& v) {
  return std::tie(v.name, v.partitions, v.replication_factor, v.topic_configs);
}
auto FieldsOf(Is<CopartitionGroup> auto& v) {
  return std::tie(v.source_topics, v.source_topic_regex, v.repartition_source_topics);
}
auto FieldsOf(Is<Subtopology> auto& v) {
  return std::tie(v.subtopology_id, v.source_topics, v.source_topic_regex, v.state_changelog_topics,
                  v.repartition_sink_topics, v.repartition_source_topics, v.copartition_groups);
}
auto FieldsOf(Is<Topology> auto& v) { return std::tie(v.epoch, v.subtopologies); }
auto FieldsOf(Is<Member> auto& v) {
  return std::tie(v.instance, v.rack, v.client_id, v.client_host, v.rebalance_timeout, v.topology_epoch, v.process,
                  v.endpoint, v.tags);
}

template <class Struct>
concept HasFields = requires(Struct& v) { FieldsOf(v); };

class Encoder {
 public:
  explicit Encoder(RecordWriter& out) : out_(out) {}

  void Put(std::integral auto number) { out_.Put(number); }
  void Put(std::chrono::milliseconds time) { out_.Put(static_cast<int32_t>(time.count())); }
  void Put(const std::string& text) { out_.PutString(text); }
  void Put(const std::optional<std::string>& text) { out_.PutNullableString(text); }
  void Put(const std::optional<Endpoint>& endpoint) {
    out_.Put(endpoint ? kNotNull : kNull);
    if (endpoint) Put(*endpoint);
  }
  template <class Element>
  void Put(const std::vector<Element>& elements) {
    out_.PutArray(elements, [this](const Element& element) { Put(element); });
  }
  void Put(const Tags& tags) {
    out_.PutCount(tags.size());
    for (const auto& [key, value] : tags) Put(KeyValue{key, value});
  }
  void Put(const HasFields auto& v) {
    std::apply([this](const auto&... fields) { (this->Put(fields), ...); }, FieldsOf(v));
    out_.PutNoTags();
  }

  void Put(const TaskIds& ids) {
    Put(ids.subtopology_id);
    Put(ids.partitions);
    out_.PutVarint(ids.epochs.empty() ? 0 : 1);
    if (!ids.epochs.empty()) PutTagged(kAssignmentEpochsTag, ids.epochs);
  }
  void Put(const Tasks& tasks) {
    PutRoles(tasks, nullptr);
    out_.PutNoTags();
  }
  void Put(const CurrentAssignment& v) {
    Put(v.epoch);
    Put(v.previous_epoch);
    Put(static_cast<int8_t>(v.state));
    PutRoles(v.assigned, &v.active_since);
    PutRoles(v.revoking, &v.active_since);
    out_.PutNoTags();
  }
  void Put(const GroupValue& v) {
    Put(v.epoch);
    Put(v.metadata_hash);
    out_.PutVarint(v.has_run ? 3 : 2);
    PutTagged(kValidatedTopologyEpochTag, v.validated_topology_epoch);
    PutTagged(kAssignmentConfigsTag, v.assignment_configs);
    if (v.has_run) out_.PutTag(kHasRunTag, 0);
  }

 private:
  void PutTagged(uint32_t tag, const auto& value) {
    RecordWriter field;
    Encoder(field).Put(value);
    out_.PutTag(tag, field.Take());
  }
  void PutRoles(const Tasks& tasks, const std::map<Task, int32_t>* active_since) {
    std::vector<TaskIds> active = ToIds<TaskIds>(tasks.active);
    for (TaskIds& ids : active) {
      for (const int32_t partition : ids.partitions) {
        if (active_since != nullptr) ids.epochs.push_back(active_since->at({ids.subtopology_id, partition}));
      }
    }
    Put(active);
    Put(ToIds<TaskIds>(tasks.standby));
    out_.PutCount(0);  // warm-up tasks
  }

  RecordWriter& out_;
};

class Decoder {
 public:
  explicit Decoder(RecordReader& in) : in_(in) {}

  template <std::integral Number>
  void Take(Number& number) {
    number = in_.Take<Number>();
  }
  void Take(std::chrono::milliseconds& time) { time = std::chrono::milliseconds(in_.Take<int32_t>()); }
  void Take(std::string& text) { text = in_.TakeString(); }
  void Take(std::optional<std::string>& text) { text = in_.TakeNullableString(); }
  void Take(std::optional<Endpoint>& endpoint) {
    if (in_.Take<int8_t>() != kNull) endpoint = Next<Endpoint>();
  }
  template <class Element>
  void Take(std::vector<Element>& elements) {
    elements = in_.TakeNullableArray<Element>([this] { return Next<Element>(); });
  }
  void Take(Tags& tags) {
    for (KeyValue& tag : Next<std::vector<KeyValue>>()) tags[tag.key] = std::move(tag.value);
  }
  void Take(HasFields auto& v) {
    std::apply([this](auto&... fields) { (this->Take(fields), ...); }, FieldsOf(v));
    in_.SkipTags();
  }

  void Take(TaskIds& ids) {
    Take(ids.subtopology_id);
    Take(ids.partitions);
    in_.TakeTags([&ids](uint32_t tag, RecordReader& field) {
      if (tag == kAssignmentEpochsTag) Decoder(field).Take(ids.epochs);
    });
  }
  void Take(Tasks& tasks) {
    TakeRoles(tasks);
    in_.SkipTags();
  }
  void Take(CurrentAssignment& v) {
    Take(v.epoch);
    Take(v.previous_epoch);
    v.state = static_cast<MemberState>(in_.Take<int8_t>());
    for (Tasks* const tasks : {&v.assigned, &v.revoking}) {
      for (const TaskIds& ids : TakeRoles(*tasks)) {
        for (size_t i = 0; i < ids.partitions.size(); ++i)
          v.active_since[{ids.subtopology_id, ids.partitions[i]}] = i < ids.epochs.size() ? ids.epochs[i] : v.epoch;
      }
    }
    in_.SkipTags();
  }
  void Take(GroupValue& v) {
    Take(v.epoch);
    Take(v.metadata_hash);
    in_.TakeTags([&v](uint32_t tag, RecordReader& field) {
      if (tag == kValidatedTopologyEpochTag) Decoder(field).Take(v.validated_topology_epoch);
      if (tag == kAssignmentConfigsTag) Decoder(field).Take(v.assignment_configs);
      if (tag == kHasRunTag) v.has_run = true;
    });
  }

  template <class Value>
  Value Next() {
    Value value{};
    Take(value);
    return value;
  }

 private:
  // Returns the active tasks as they are stored, with their epochs.
  std::vector<TaskIds> TakeRoles(Tasks& tasks) {
    auto active = Next<std::vector<TaskIds>>();
    tasks = {ToTaskSet(active), ToTaskSet(Next<std::vector<TaskIds>>())};
    Next<std::vector<TaskIds>>();  // warm-up tasks
    return active;
  }

  RecordReader& in_;
};

template <class Kind>
Result<std::optional<DecodedRecord>> Decode(RecordReader& key, std::optional<ByteView> value) {
  std::string group = key.TakeString();
  Kind record;
  if constexpr (requires { record.member; }) record.member = key.TakeString();
  if (!key.ok()) return Error{ErrorCode::kCorrupt, "the key of a streams group's record is cut short"};
  if (value) {
    RecordReader in(*value);
    if (const auto version = in.Take<int16_t>(); version != 0)
      return Error{ErrorCode::kUnsupportedVersion,
                   std::format("a streams group's record has version {}; this release knows 0", version)};
    in.set_flexible(true);
    record.value = Decoder(in).Next<typename decltype(record.value)::value_type>();
    if constexpr (std::same_as<Kind, TargetEpochRecord>) in.SkipTags();
    if constexpr (std::same_as<Kind, TopologyRecord>) {
      if (FindDefect(*record.value)) in.Fail();
    }
    if (!in.ok()) return Error{ErrorCode::kCorrupt, "a record of streams group '" + group + "' is malformed"};
  }
  return std::optional(DecodedRecord{std::move(group), std::move(record)});
}

template <class Kind>
groups::EncodedRecord Encode(const std::string& group, const Kind& record) {
  RecordWriter key(Kind::kKind);
  key.PutString(group);
  if constexpr (requires { record.member; }) key.PutString(record.member);
  if (!record.value) return {key.Take(), std::nullopt};
  RecordWriter value(0, true);
  Encoder(value).Put(*record.value);
  if constexpr (std::same_as<Kind, TargetEpochRecord>) value.PutNoTags();
  return {key.Take(), value.Take()};
}

}  // namespace

groups::EncodedRecord EncodeRecord(const std::string& group, const Record& record) {
  return std::visit([&group](const auto& one) { return Encode(group, one); }, record);
}

Result<std::optional<DecodedRecord>> DecodeRecord(ByteView key, std::optional<ByteView> value) {
  RecordReader in(key);
  switch (in.Take<int16_t>()) {
    case GroupRecord::kKind: return Decode<GroupRecord>(in, value);
    case MemberRecord::kKind: return Decode<MemberRecord>(in, value);
    case TargetEpochRecord::kKind: return Decode<TargetEpochRecord>(in, value);
    case TargetRecord::kKind: return Decode<TargetRecord>(in, value);
    case CurrentRecord::kKind: return Decode<CurrentRecord>(in, value);
    case TopologyRecord::kKind: return Decode<TopologyRecord>(in, value);
    default: return std::optional<DecodedRecord>();
  }
}

}  // namespace chronik::streams
