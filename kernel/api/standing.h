// SPDX-License-Identifier: Apache-2.0
// Tells whether this node can decide about a client: its users and ACLs must be current (decision 70), and it must not
// ignore ACLs unless it was told to.
#pragma once

#include "kernel/api/call.h"

namespace chronik::api {

// Whether a change of the stored users or ACLs could end a right of this client.
bool DependsOnMetadata(const Call& call);

inline bool LeaseCovers(const Call& call, Instant now) {
  const std::vector<Instant>* const ends = call.services.security().lease_ends;
  return ends == nullptr || now < (*ends)[call.shard.value] || !DependsOnMetadata(call);
}

inline bool IgnoresAcls(const Call& call, const metadata::MetadataImage& image) {
  return call.services.security().refuses_acls && image.clients().acls.size() != 0;
}

// These two close the connection without an error code, so that the client retries (decision 48), and audit why.
void CloseForEndedLease(Call& call);
void CloseForIgnoredAcls(Call& call);

}  // namespace chronik::api
