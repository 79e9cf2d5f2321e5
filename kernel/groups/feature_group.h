// SPDX-License-Identifier: Apache-2.0
// The state of a group whose records only its GroupType can read, as the coordinator sees it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/groups/request.h"

namespace chronik::groups {

class FeatureGroup {
 public:
  virtual ~FeatureGroup() = default;

  virtual std::string_view TypeName() const = 0;   // GroupType::name
  virtual std::string_view StateName() const = 0;  // one of kGroupStates
  virtual bool HasMembers() const = 0;
  virtual Client ClientOf(const std::string& member) const = 0;
  virtual size_t Bytes() const = 0;  // of memory, about
  virtual bool IsSubscribedTo(const std::string& topic) const = 0;
  virtual std::set<std::string> SubscribedTopics() const = 0;

  // The records from which a replay builds this state. A tombstone for the first one ends the group.
  virtual std::vector<EncodedRecord> Records() const = 0;

  // These two fence clients that name a member or an epoch.
  virtual GroupError CheckCommit(const OffsetCommit& request) const = 0;
  virtual GroupError CheckFetch(const std::string& member, int32_t epoch) const = 0;
};

}  // namespace chronik::groups
