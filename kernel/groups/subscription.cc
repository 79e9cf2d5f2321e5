// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/subscription.h"

#include <algorithm>

#include "kernel/base/record_wire.h"

namespace chronik::groups {
namespace {

constexpr int16_t kFirstWithOwned = 1;
constexpr int16_t kFirstWithGeneration = 2;
constexpr int16_t kFirstWithRack = 3;
constexpr int16_t kNewest = 3;

std::vector<PartitionsOfTopic> TakePartitions(RecordReader& in) {
  return in.TakeArray<PartitionsOfTopic>([&] {
    PartitionsOfTopic topic;
    topic.topic = in.TakeString();
    topic.partitions = in.TakeArray<int32_t>([&] { return in.Take<int32_t>(); });
    return topic;
  });
}

void SkipUserData(RecordReader& in) {
  in.TakeNullableArray<uint8_t>([&] { return in.Take<uint8_t>(); });
}

}  // namespace

std::optional<ConsumerSubscription> ParseSubscription(std::string_view metadata) {
  RecordReader in(AsBytes(metadata));
  ConsumerSubscription subscription;
  subscription.version = in.Take<int16_t>();
  if (subscription.version < 0) return std::nullopt;
  subscription.topics = in.TakeArray<std::string>([&] { return in.TakeString(); });
  SkipUserData(in);
  if (subscription.version >= kFirstWithOwned) subscription.owned = TakePartitions(in);
  if (subscription.version >= kFirstWithGeneration) in.Take<int32_t>();
  if (subscription.version >= kFirstWithRack) subscription.rack = in.TakeNullableString();
  if (!in.ok()) return std::nullopt;
  return subscription;
}

std::optional<std::vector<PartitionsOfTopic>> ParseAssignment(std::string_view assignment) {
  if (assignment.empty()) return std::vector<PartitionsOfTopic>();
  RecordReader in(AsBytes(assignment));
  if (in.Take<int16_t>() < 0) return std::nullopt;
  std::vector<PartitionsOfTopic> partitions = TakePartitions(in);
  if (!in.ok()) return std::nullopt;
  return partitions;
}

bool HasUserData(std::string_view assignment) {
  RecordReader in(AsBytes(assignment));
  in.Take<int16_t>();
  TakePartitions(in);
  return in.Take<int32_t>() > 0 && in.ok();
}

std::string EncodeAssignment(int16_t version, const std::vector<PartitionsOfTopic>& partitions) {
  RecordWriter out(std::min(version, kNewest));
  out.PutArray(partitions, [&](const PartitionsOfTopic& topic) {
    out.PutString(topic.topic);
    out.PutArray(topic.partitions, [&](int32_t partition) { out.Put(partition); });
  });
  out.Put(int32_t{-1});  // no user data
  return out.Take();
}

}  // namespace chronik::groups
