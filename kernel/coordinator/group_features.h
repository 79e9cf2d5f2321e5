// SPDX-License-Identifier: Apache-2.0
// The parts that features give to the group coordinators.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/groups/group_type.h"

namespace chronik::coordinator {

using ShareOrders = std::vector<std::pair<GroupId, share::Order>>;
// Takes a group's orders to their partitions, once. Calls back on `here` within `patience`, with a report for each.
using SendShareOrders = std::function<void(ShardId here, std::string group, ShareOrders, Duration patience,
                                           Callback<std::vector<share::Report>>)>;

struct GroupFeatures {
  groups::GroupTypes types;
  SendShareOrders send_orders;
};

}  // namespace chronik::coordinator
