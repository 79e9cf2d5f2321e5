// SPDX-License-Identifier: Apache-2.0
// From the topic and partition that a client names to the partition that the broker knows.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/api/access.h"
#include "kernel/api/errors.h"
#include "kernel/base/result.h"
#include "kernel/broker/broker.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {

// By id if `by_id`, else by name. kUnknownTopicId or kUnknownTopic.
inline Result<metadata::TopicPtr> FindTopic(const metadata::MetadataImage& image, bool by_id, const TopicId& id,
                                            const std::string& name) {
  metadata::TopicPtr topic = by_id ? image.FindTopic(id) : image.FindTopic(name);
  if (topic) return topic;
  if (by_id) return Error{ErrorCode::kUnknownTopicId, "there is no topic with id " + id.ToString()};
  // It is said for each partition that is asked for.
  return Error{ErrorCode::kUnknownTopic, "there is no topic '" + name.substr(0, metadata::kMaxTopicNameBytes) + "'"};
}

// What only the broker itself may change: kInvalidTopicName for clients, as Kafka answers.
inline Result<metadata::TopicPtr> NotInternal(Result<metadata::TopicPtr> found) {
  if (!found.ok() || !metadata::IsInternalTopic((*found)->name)) return found;
  return Error{ErrorCode::kInvalidTopicName, "'" + (*found)->name + "' is an internal topic"};
}

inline Result<model::PartitionRef> FindPartition(const metadata::Topic& topic, int32_t partition) {
  if (partition < 0 || static_cast<size_t>(partition) >= topic.partitions.size()) {
    return Error{ErrorCode::kUnknownPartition,
                 "topic '" + topic.name + "' has no partition " + std::to_string(partition)};
  }
  return model::PartitionRef{topic.id, PartitionId(partition), topic.partitions[static_cast<size_t>(partition)].group};
}

// Access::Check for the result of FindTopic. A name is checked even if there is no such topic, so that the error does
// not show which topics exist. An unknown id has no name to check.
inline int16_t CheckTopic(const Access& access, Permission permission, const Result<metadata::TopicPtr>& found,
                          const std::string& name) {
  if (found.ok()) return access.Check(permission, (*found)->name);
  return found.error().code == ErrorCode::kUnknownTopicId ? int16_t{0} : access.Check(permission, name);
}

// The error code of a partition: a denial comes before the result of its lookup.
inline int16_t CodeOfPartition(int16_t denied, const Result<model::PartitionRef>& found) {
  return denied != 0 || found.ok() ? denied : ToCode(found.error().code);
}

}  // namespace chronik::api
