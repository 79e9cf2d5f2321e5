// SPDX-License-Identifier: Apache-2.0
// Tells whether this node's users and ACLs are current enough to decide about a client (decision 70).
#pragma once

#include "kernel/api/call.h"

namespace chronik::api {

// Whether a change of the stored users or ACLs could end a right of this client.
bool DependsOnMetadata(const Call& call);

inline bool LeaseCovers(const Call& call, Instant now) {
  const std::vector<Instant>* const ends = call.services.security().lease_ends;
  return ends == nullptr || now < (*ends)[call.shard.value] || !DependsOnMetadata(call);
}

// Closes the connection without an error code, so that the client retries (decision 48), and audits why.
void CloseForEndedLease(Call& call);

}  // namespace chronik::api
