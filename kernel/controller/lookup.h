// SPDX-License-Identifier: Apache-2.0
// Finds a partition that a request names, or the error to return.
#pragma once

#include <format>
#include <string>

#include "kernel/controller/context.h"

namespace chronik::controller {

// The pointer is valid until the next image is published.
inline Result<const metadata::Partition*> FindPartition(const Context& context, const std::string& name,
                                                        PartitionId index) {
  if (!context.serving()) return Error{ErrorCode::kNotController, "this broker has not joined its cluster yet"};
  const metadata::TopicPtr topic = context.state().image->FindTopic(name);
  if (!topic) return Error{ErrorCode::kUnknownTopic, "there is no topic '" + name + "'"};
  const auto count = static_cast<int32_t>(topic->partitions.size());
  if (index.value < 0 || index.value >= count)
    return Error{ErrorCode::kUnknownPartition, std::format("topic '{}' has partitions 0 to {}", name, count - 1)};
  return &topic->partitions[static_cast<size_t>(index.value)];
}

inline std::string NameOf(NodeId node) { return std::format("node {}", node.value); }

}  // namespace chronik::controller
