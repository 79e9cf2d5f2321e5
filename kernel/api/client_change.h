// SPDX-License-Identifier: Apache-2.0
// The common course of requests that change users, ACLs, quotas or group configs.
#pragma once

#include <utility>
#include <vector>

#include "kernel/api/call.h"
#include "kernel/api/errors.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::api {

using ClientCommands = std::vector<metadata::ClientCommand>;

// Gives the error to the entries that have none yet.
template <class Entry>
void FailRemaining(std::vector<Entry>& entries, const Status& status) {
  for (Entry& entry : entries) {
    if (!status.ok() && entry.error_code == 0) SetError(entry, status.error());
  }
}

// For a permission on the cluster.
inline Status CheckCluster(const Call& call, Permission permission) {
  return call.access.Check(permission) == 0 ? Status() : Error{ErrorCode::kUnauthorized, kDeniedMessage};
}

// Commits the commands, all or none, and sends the response. A failure goes to those of `entries` that have no error.
template <class Response, class Entry>
void CommitAndReply(CallPtr call, ClientCommands commands, Response response, std::vector<Entry> Response::* entries) {
  broker::ClusterAdmin& admin = call->broker.admin;
  admin.ChangeClients(std::move(commands),
                      [call = std::move(call), response = std::move(response), entries](const Status& status) mutable {
                        FailRemaining(response.*entries, status);
                        call->access.NoteResultOfAll(ToCode(ErrorOf(status)));
                        call->Reply(response);
                      });
}

// Calls then(CallPtr, const Status&) once the image has what was committed through other nodes.
template <class Then>
void AfterCatchUp(CallPtr call, Then then) {
  broker::ClusterView& cluster = call->broker.cluster;
  cluster.CatchUpWithMetadata([call = std::move(call), then = std::move(then)](const Status& caught_up) mutable {
    then(std::move(call), caught_up);
  });
}

}  // namespace chronik::api
