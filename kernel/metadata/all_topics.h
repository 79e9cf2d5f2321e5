// SPDX-License-Identifier: Apache-2.0
// The topics of an image as a list, for work that pauses between them.
#pragma once

#include <vector>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

// Ascending by name.
inline std::vector<TopicPtr> AllTopics(const MetadataImage& image) {
  std::vector<TopicPtr> topics;
  topics.reserve(image.topic_count());
  image.ForEachTopic([&topics](const TopicPtr& topic) { topics.push_back(topic); });
  return topics;
}

}  // namespace chronik::metadata
