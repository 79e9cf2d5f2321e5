// SPDX-License-Identifier: Apache-2.0
// DeleteGroups (key 42): groups without members go, with their offsets.
#include "kernel/protocol/generated/delete_groups.h"

#include <utility>

#include "kernel/api/group_call.h"
#include "kernel/api/table.h"

namespace chronik::api {

void HandleDeleteGroups(CallPtr call) {
  protocol::DeleteGroupsRequest request;
  if (!call->Decode(&request)) return;
  protocol::DeleteGroupsResponse response;
  auto requests =
      AllowedGroups(*call, kDeleteGroup, request.groups_names, response.results, [&](const std::string& group) {
        call->access.NoteChange("group '" + group + "'");
        return groups::DeleteGroups{{group}};
      });
  AskGroups<groups::DeleteGroupsReply>(
      std::move(call), std::move(requests),
      [response = std::move(response)](CallPtr asked, const std::vector<groups::DeleteGroupsReply>& replies) mutable {
        for (const auto& reply : replies) {
          const auto& group = reply.groups.front();
          response.results.push_back({group.id, ToCode(group.error), std::nullopt});
          asked->access.NoteResult(ToCode(group.error));
        }
        asked->Reply(response);
      });
}

}  // namespace chronik::api
