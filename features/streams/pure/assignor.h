// SPDX-License-Identifier: Apache-2.0
// The sticky assignor. The numbers of active tasks of any two members differ by at most one, and a process has at most
// its share by members, rounded up. The same holds for the stateful ones alone. Within these bounds a task stays with
// its member, or else goes to a process that has its state. A process never holds a task twice.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "features/streams/pure/layout.h"
#include "features/streams/pure/records.h"

namespace chronik::streams {

struct AssignorInput {
  struct Candidate {
    std::string id;
    const Member& member;
    const Tasks& previous;       // its last target assignment
    const TaskOffsets& offsets;  // of the state on its disk
  };

  const std::map<std::string, Layout::Part>& subtopologies;
  std::vector<Candidate> members = {};
  int32_t standby_replicas = 0;
  std::vector<std::string> rack_tags = {};  // the copies of a task go to processes that differ in these client tags
};

// Returns the target assignment of every member.
std::map<std::string, Tasks> AssignTasks(const AssignorInput& input);

}  // namespace chronik::streams
