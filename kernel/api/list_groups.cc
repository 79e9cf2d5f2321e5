// SPDX-License-Identifier: Apache-2.0
// ListGroups (key 16): the groups that this broker coordinates; clients ask every broker.
#include "kernel/protocol/generated/list_groups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/api/group_call.h"
#include "kernel/api/table.h"
#include "kernel/base/ascii.h"

namespace chronik::api {
namespace {

// Those of `names` that are asked for, whatever the case of their letters. No coordinator sees what else a client
// names.
std::optional<std::set<std::string_view>> Filter(const std::vector<std::string>& asked,
                                                 std::span<const std::string_view> names) {
  if (asked.empty()) return std::nullopt;
  std::set<std::string_view> wanted;
  for (const std::string_view name : names) {
    if (std::ranges::any_of(asked, [&](const std::string& one) { return EqualsIgnoringCase(one, name); }))
      wanted.insert(name);
  }
  return wanted;
}

}  // namespace

void HandleListGroups(CallPtr call) {
  protocol::ListGroupsRequest request;
  if (!call->Decode(&request)) return;
  groups::ListGroups list{Filter(request.states_filter, groups::kGroupStates),
                          Filter(request.types_filter, groups::kGroupTypes)};
  broker::Broker& broker = call->broker;
  broker.groups.ListGroups(std::move(list), [call = std::move(call)](const groups::ListGroupsReply& reply) {
    protocol::ListGroupsResponse response;
    response.error_code = ToCode(reply.error);
    const bool all = call->access.Allows(kDescribeCluster);
    for (const auto& group : reply.groups) {
      if (all || call->access.Allows(kDescribeGroup, group.id))
        response.groups.push_back({group.id, group.protocol_type, group.state, group.type});
    }
    call->Reply(response);
  });
}

}  // namespace chronik::api
