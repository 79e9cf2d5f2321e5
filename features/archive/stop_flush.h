// SPDX-License-Identifier: Apache-2.0
// Decides which uploads a stopping node waits for. Pure.
//
// Before the hand-over it waits for every group that it has a replica of, because the other nodes may be stopping too.
// At the end it waits only for those that have no majority without it, since no later leader can upload their records.
#pragma once

#include <map>
#include <set>
#include <string>

#include "features/archive/messages.h"
#include "kernel/metadata/image.h"

namespace chronik::undelete {

// The groups in which `self` votes, with their names. With `others`, only those that these nodes have no majority of.
std::map<GroupId, std::string> GroupsToArchive(const metadata::MetadataImage& image, NodeId self,
                                               const std::set<NodeId>* others);

class StopFlush {
 public:
  explicit StopFlush(std::map<GroupId, std::string> groups);

  // Takes the leaders' reports on a kFlush, and those of this node's replicas, which stand in for missing ones.
  void Update(const Reports& leaders, const Reports& local);
  bool done() const { return goals_.empty(); }
  // Whether each of the remaining groups has a failing sink, or no leader.
  bool stuck() const;
  // Names the remaining groups.
  Error WhatIsLeft() const;

 private:
  struct Goal {
    std::string name;
    Offset end{-1};         // at the first report, because producers may go on at other nodes
    Offset reached_at{-1};  // the archive's end, when that had first reached `end`
    std::string problem = {};
  };

  std::map<GroupId, Goal> goals_;
};

}  // namespace chronik::undelete
