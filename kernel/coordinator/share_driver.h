// SPDX-License-Identifier: Apache-2.0
// The parts of share groups that a feature gives to the group coordinators.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/groups/group_type.h"

namespace chronik::coordinator {

struct ShareDriver {
  using Orders = std::vector<std::pair<GroupId, share::Order>>;

  groups::MakeGroupType make_type;
  // Takes a group's orders to their partitions, once. Calls back on `here` within `patience`, with a report for each.
  std::function<void(ShardId here, std::string group, Orders, Duration patience, Callback<std::vector<share::Report>>)>
      send;
};

}  // namespace chronik::coordinator
