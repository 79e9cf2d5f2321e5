// SPDX-License-Identifier: Apache-2.0
// A task is one partition of all topics that a subtopology reads. One member runs it, as an active task. Members of
// other processes may keep a copy of its state, as standby tasks. As in Kafka 4.4, there are no warm-up tasks.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace chronik::streams {

struct Task {
  std::string subtopology;
  int32_t partition = 0;
  friend auto operator<=>(const Task&, const Task&) = default;
};

using TaskSet = std::set<Task>;
using TaskOffsets = std::map<Task, int64_t>;  // the sums of changelog offsets

struct Tasks {
  TaskSet active = {};
  TaskSet standby = {};

  bool empty() const { return active.empty() && standby.empty(); }
  bool Includes(const Tasks& other) const {
    return std::ranges::includes(active, other.active) && std::ranges::includes(standby, other.standby);
  }
  friend bool operator==(const Tasks&, const Tasks&) = default;
};

// The memory of one task in one assignment, with its share of the indexes.
inline size_t BytesOfTask(const std::string& subtopology) { return 160 + 2 * subtopology.size(); }

// Each message of the protocol has its own type of `Ids`, with the same fields.
template <class Ids>
std::vector<Ids> ToIds(const TaskSet& tasks) {
  std::vector<Ids> ids;
  for (const auto& [subtopology, partition] : tasks) {
    if (ids.empty() || ids.back().subtopology_id != subtopology) ids.emplace_back().subtopology_id = subtopology;
    ids.back().partitions.push_back(partition);
  }
  return ids;
}

template <class Ids>
TaskSet ToTaskSet(const std::vector<Ids>& ids) {
  TaskSet tasks;
  for (const Ids& one : ids) {
    for (const int32_t partition : one.partitions) tasks.insert({one.subtopology_id, partition});
  }
  return tasks;
}

}  // namespace chronik::streams
