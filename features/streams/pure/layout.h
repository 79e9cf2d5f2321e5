// SPDX-License-Identifier: Apache-2.0
// A topology applied to the cluster's topics: the partition counts of its internal topics, and its tasks. The counts
// are those that Kafka computes, so that an application finds its topics valid after a migration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "features/streams/pure/status.h"
#include "features/streams/pure/topology.h"
#include "kernel/base/result.h"
#include "kernel/groups/coordinator.h"

namespace chronik::streams {

struct Layout {
  struct Part {
    int32_t tasks = 0;
    bool stateful = false;
    std::vector<std::string> inputs = {};
  };

  std::optional<GroupStatus> problem;         // why no task can run now
  std::map<std::string, Part> subtopologies;  // empty while the source topics are missing or do not fit together
  std::map<std::string, int32_t> partitions;  // that each topic needs
  std::vector<InternalTopic> missing;         // to be created, with their partition counts

  bool ready() const { return !problem; }
  // The memory for the target and current assignments of all tasks.
  size_t AssignmentBytes(size_t standby_replicas) const;
};

// `topology` has no defect. Fails if its repartition topics feed only each other.
Result<Layout> LayOut(const Topology& topology, const groups::Topics& topics);

// Changes when a topic of the topology is created, deleted or given more partitions.
int64_t HashOfTopics(const Topology& topology, const groups::Topics& topics);

}  // namespace chronik::streams
