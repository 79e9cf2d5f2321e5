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

  std::set<std::string> MovedGroups() const;
  std::vector<std::string> Notes() const;

 private:
  struct Known {
    std::map<std::pair<TopicId, int32_t>, groups::CopyOffsets::Partition> sent;
    groups::CopyOffsetsReply reply;
  };

  std::map<std::string, Known> groups_;
  std::vector<std::string> unlisted_;  // the last few groups that have left the catalog
  Instant renewal_;
};

}  // namespace chronik::link
