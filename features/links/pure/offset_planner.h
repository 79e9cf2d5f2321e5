// SPDX-License-Identifier: Apache-2.0
// Chooses the group offsets that a link sends to their coordinators, which decide whether it may write them
// (groups/copied_offset.h). Pure. It remembers the responses, to tell when the offsets are at rest.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "features/links/pure/plan.h"

namespace chronik::link {

using CopiedTopics = std::map<std::string, metadata::TopicPtr>;

class OffsetPlanner {
 public:
  // Returns the topics that have new offsets in the plan.
  std::set<std::string> OnCatalog(const Round& round, const CopiedTopics& topics, Plan& plan);
  // Until then, each plan repeats the offsets.
  void OnCopied(const groups::CopyOffsets& request, const groups::CopyOffsetsReply& reply);
  void SendAllAgain();

  // Whether the group's coordinator has said that the link owns all its offsets.
  bool Follows(const std::string& group) const;
  std::set<std::string> MovedGroups() const;
  std::vector<std::string> Notes() const;

 private:
  using PartitionKey = std::pair<TopicId, int32_t>;
  struct Known {
    std::map<PartitionKey, groups::CopyOffsets::Partition> sent;
    size_t partitions = 0;  // in the request that `reply` answers
    groups::CopyOffsetsReply reply;
    std::map<PartitionKey, int64_t> at_source;  // when reply.own last changed
    std::set<PartitionKey> committed_since;     // at the source
  };

  std::map<std::string, Known> groups_;
  std::vector<std::string> unlisted_;  // the last few groups that have left the catalog
};

}  // namespace chronik::link
