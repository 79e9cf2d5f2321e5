// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/layout.h"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

#include "features/streams/pure/tasks.h"

namespace chronik::streams {
namespace {

using Counts = std::map<std::string, int32_t>;

// Zero if none of the topics has a count yet.
int32_t LargestCount(const std::vector<std::string>& topics, const Counts& counts) {
  int32_t largest = 0;
  for (const std::string& topic : topics) {
    if (const auto count = counts.find(topic); count != counts.end()) largest = std::max(largest, count->second);
  }
  return largest;
}

// The counts that nothing may change: those of source topics, and those that the application has set.
std::optional<GroupStatus> FindFixedCounts(const Topology& topology, const groups::Topics& topics, Counts& counts) {
  std::set<std::string> missing;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : subtopology.source_topics) {
      if (const auto topic = topics.Find(name)) {
        counts[name] = topic->partitions;
      } else {
        missing.insert(name);
      }
    }
    for (const InternalTopic& topic : subtopology.repartition_source_topics) {
      if (topic.partitions > 0) counts[topic.name] = topic.partitions;
    }
  }
  if (missing.empty()) return std::nullopt;
  return MakeStatus(StatusCode::kMissingSourceTopics,
                    "Source topics " + Summary({missing.begin(), missing.end()}) + " are missing.");
}

// A repartition topic gets the largest count that its first writer is known to read. Like Kafka, this visits the
// subtopologies in rounds, by their ids. It skips those that cannot proceed, so a long chain takes linear time.
Status CountRepartitionTopics(const Topology& topology, Counts& counts) {
  using Subtopologies = std::map<std::string, const Subtopology*>;
  std::map<std::string, Subtopologies> readers;
  Subtopologies waiting;
  Subtopologies ready;
  for (const Subtopology& subtopology : topology.subtopologies) {
    const std::vector<std::string> inputs = InputsOf(subtopology);
    (LargestCount(inputs, counts) > 0 ? ready : waiting).emplace(subtopology.subtopology_id, &subtopology);
    for (const std::string& input : inputs) readers[input].emplace(subtopology.subtopology_id, &subtopology);
  }
  for (auto next = ready.begin(); !ready.empty();) {
    const Subtopology& writer = *next->second;
    const int32_t count = LargestCount(InputsOf(writer), counts);
    for (const std::string& sink : writer.repartition_sink_topics) {
      if (!counts.emplace(sink, count).second) continue;
      for (const auto& [id, reader] : readers[sink]) ready.insert(waiting.extract(id));
    }
    next = ready.erase(next);
    if (next == ready.end()) next = ready.begin();
  }
  if (waiting.empty()) return {};
  return Error{ErrorCode::kInvalidArgument,
               "subtopology '" + waiting.begin()->first +
                   "' reads only a loop of repartition topics, so their counts are unknown"};
}

// The topics of a join need equal counts. Those that are not fixed take the count of the others.
std::optional<GroupStatus> Copartition(const std::vector<std::string>& joined, const Counts& fixed, Counts& counts) {
  const int32_t fixed_count = LargestCount(joined, fixed);
  const int32_t count = fixed_count > 0 ? fixed_count : LargestCount(joined, counts);
  for (const std::string& topic : joined) {
    if (fixed.contains(topic) && fixed.at(topic) != count) {
      const auto largest =
          std::ranges::find(joined, count, [&](const auto& one) { return LargestCount({one}, fixed); });
      return MakeStatus(
          StatusCode::kIncorrectlyPartitionedTopics,
          std::format("Joined topics must have the same number of partitions, but {} has {} and {} has {}.", topic,
                      fixed.at(topic), *largest, count));
    }
    counts[topic] = count;
  }
  return std::nullopt;
}

std::optional<GroupStatus> CopartitionAll(const Topology& topology, const Counts& fixed, Counts& counts) {
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const auto& group : subtopology.copartition_groups) {
      std::set<std::string> joined;
      for (const int16_t index : group.source_topics)
        joined.insert(subtopology.source_topics[static_cast<size_t>(index)]);
      for (const int16_t index : group.repartition_source_topics)
        joined.insert(subtopology.repartition_source_topics[static_cast<size_t>(index)].name);
      if (auto problem = Copartition({joined.begin(), joined.end()}, fixed, counts)) return problem;
    }
  }
  return std::nullopt;
}

// A changelog has a partition for each task, unless it is an input of the topology as well.
void CountTasks(const Topology& topology, Layout& layout) {
  Counts changelogs;
  for (const Subtopology& subtopology : topology.subtopologies) {
    std::vector<std::string> inputs = InputsOf(subtopology);
    const int32_t tasks = LargestCount(inputs, layout.partitions);
    layout.subtopologies[subtopology.subtopology_id] = {tasks, !subtopology.state_changelog_topics.empty(),
                                                        std::move(inputs)};
    for (const InternalTopic& topic : subtopology.state_changelog_topics)
      changelogs[topic.name] = std::max(changelogs[topic.name], tasks);
  }
  layout.partitions.merge(changelogs);
}

std::optional<GroupStatus> FindMissingTopics(const Topology& topology, const groups::Topics& topics, Layout& layout) {
  std::map<std::string, const InternalTopic*> internal;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (const InternalTopic& topic : subtopology.repartition_source_topics) internal.emplace(topic.name, &topic);
    for (const InternalTopic& topic : subtopology.state_changelog_topics) internal.emplace(topic.name, &topic);
  }
  std::vector<std::string> names;
  for (const auto& [name, wanted] : internal) {
    const int32_t count = layout.partitions.at(name);
    const auto topic = topics.Find(name);
    if (!topic) names.push_back(name);
    if (topic && topic->partitions != count)
      return MakeStatus(StatusCode::kIncorrectlyPartitionedTopics,
                        std::format("Internal topic {} has {} partitions, but the topology needs {}.", name,
                                    topic->partitions, count));
  }
  if (names.empty()) return std::nullopt;
  for (const std::string& name : names)
    layout.missing.emplace_back(*internal.at(name)).partitions = layout.partitions.at(name);
  return MakeStatus(StatusCode::kMissingInternalTopics, "Internal topics are missing: " + Summary(names));
}

}  // namespace

size_t Layout::AssignmentBytes(size_t standby_replicas) const {
  size_t bytes = 0;
  for (const auto& [id, part] : subtopologies)
    bytes += 2 * static_cast<size_t>(part.tasks) * (part.stateful ? 1 + standby_replicas : 1) * BytesOfTask(id);
  return bytes;
}

Result<Layout> LayOut(const Topology& topology, const groups::Topics& topics) {
  Layout layout;
  Counts fixed;
  layout.problem = FindFixedCounts(topology, topics, fixed);
  if (layout.problem) return layout;
  layout.partitions = fixed;
  CHRONIK_RETURN_IF_ERROR(CountRepartitionTopics(topology, layout.partitions));
  layout.problem = CopartitionAll(topology, fixed, layout.partitions);
  if (layout.problem) return layout;
  CountTasks(topology, layout);
  layout.problem = FindMissingTopics(topology, topics, layout);
  return layout;
}

// FNV-1a.
int64_t HashOfTopics(const Topology& topology, const groups::Topics& topics) {
  uint64_t hash = 0xCBF29CE484222325;
  const auto add = [&hash](auto value) { hash = (hash ^ static_cast<uint64_t>(value)) * 0x100000001B3; };
  for (const std::string& name : TopicsOf(topology)) {
    const groups::Topics::Topic topic = topics.Find(name).value_or(groups::Topics::Topic());
    std::ranges::for_each(topic.id.bytes, add);
    add(topic.partitions);
  }
  return static_cast<int64_t>(hash);
}

}  // namespace chronik::streams
