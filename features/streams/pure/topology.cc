// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/topology.h"

#include <algorithm>
#include <cstdint>
#include <format>
#include <tuple>
#include <utility>

namespace chronik::streams {
namespace {

constexpr size_t kMaxSubtopologyIdBytes = 255;  // each task repeats it
constexpr size_t kEntryBytes = 100;             // of a list or a map, without its text

size_t BytesOfName(const std::string& name) { return 3 * (kEntryBytes + name.size()); }

size_t BytesOfTopic(const InternalTopic& topic) {
  size_t bytes = BytesOfName(topic.name);
  for (const auto& [key, value] : topic.topic_configs) bytes += 2 * (kEntryBytes + key.size() + value.size());
  return bytes;
}

bool AreIndexes(const std::vector<int16_t>& indexes, size_t size) {
  return std::ranges::all_of(indexes, [size](int16_t index) { return index >= 0 && std::cmp_less(index, size); });
}

std::optional<std::string> FindDefectOf(const Subtopology& subtopology, const std::set<std::string>& sinks) {
  const std::string subject = "subtopology '" + subtopology.subtopology_id + "'";
  if (InputsOf(subtopology).empty()) return subject + " reads no topic";
  for (const InternalTopic& topic : subtopology.state_changelog_topics) {
    if (topic.partitions != 0)
      return std::format("changelog topic '{}' must leave its partition count open, but sets it to {}", topic.name,
                         topic.partitions);
  }
  for (const InternalTopic& topic : subtopology.repartition_source_topics) {
    if (topic.partitions < 0)
      return std::format("repartition topic '{}' has {} partitions", topic.name, topic.partitions);
    if (topic.partitions == 0 && !sinks.contains(topic.name))
      return "no subtopology writes to repartition topic '" + topic.name + "', so its partition count is unknown";
  }
  for (const auto& group : subtopology.copartition_groups) {
    if (!AreIndexes(group.source_topics, subtopology.source_topics.size()) || !group.source_topic_regex.empty() ||
        !AreIndexes(group.repartition_source_topics, subtopology.repartition_source_topics.size()))
      return "a copartition group of " + subject + " refers to a topic that it does not read";
  }
  return std::nullopt;
}

Topology WithSortedCopartitionGroups(Topology topology) {
  for (Subtopology& subtopology : topology.subtopologies) {
    for (auto& group : subtopology.copartition_groups) {
      std::ranges::sort(group.source_topics);
      std::ranges::sort(group.repartition_source_topics);
    }
    std::ranges::sort(subtopology.copartition_groups, {},
                      [](const auto& group) { return std::tie(group.source_topics, group.repartition_source_topics); });
  }
  return topology;
}

}  // namespace

std::vector<std::string> InputsOf(const Subtopology& subtopology) {
  std::vector<std::string> inputs = subtopology.source_topics;
  for (const InternalTopic& topic : subtopology.repartition_source_topics) inputs.push_back(topic.name);
  return inputs;
}

std::set<std::string> TopicsOf(const Topology& topology) {
  std::set<std::string> topics;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (std::string& input : InputsOf(subtopology)) topics.insert(std::move(input));
    topics.insert(subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end());
    for (const InternalTopic& topic : subtopology.state_changelog_topics) topics.insert(topic.name);
  }
  return topics;
}

size_t BytesOf(const Topology& topology) {
  size_t bytes = 0;
  for (const Subtopology& subtopology : topology.subtopologies) {
    bytes += BytesOfName(subtopology.subtopology_id);
    for (const std::string& name : subtopology.source_topics) bytes += BytesOfName(name);
    for (const std::string& name : subtopology.repartition_sink_topics) bytes += BytesOfName(name);
    for (const InternalTopic& topic : subtopology.repartition_source_topics) bytes += BytesOfTopic(topic);
    for (const InternalTopic& topic : subtopology.state_changelog_topics) bytes += BytesOfTopic(topic);
    for (const auto& group : subtopology.copartition_groups)
      bytes += kEntryBytes + sizeof(int16_t) * (group.source_topics.size() + group.repartition_source_topics.size());
    bytes += InputsOf(subtopology).size() * subtopology.subtopology_id.size();  // the index of readers
  }
  return bytes;
}

bool AreEquivalent(const Topology& one, const Topology& other) {
  return WithSortedCopartitionGroups(one) == WithSortedCopartitionGroups(other);
}

std::optional<std::string> FindDefect(const Topology& topology) {
  std::set<std::string> ids;
  std::set<std::string> sinks;
  for (const Subtopology& subtopology : topology.subtopologies) {
    const std::string& id = subtopology.subtopology_id;
    if (id.size() > kMaxSubtopologyIdBytes)
      return std::format("a subtopology id has {} bytes; the limit is {}", id.size(), kMaxSubtopologyIdBytes);
    if (!ids.insert(id).second) return "two subtopologies have the id '" + id + "'";
    sinks.insert(subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end());
  }
  for (const Subtopology& subtopology : topology.subtopologies) {
    if (auto defect = FindDefectOf(subtopology, sinks)) return defect;
  }
  return std::nullopt;
}

}  // namespace chronik::streams
