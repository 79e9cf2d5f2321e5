// SPDX-License-Identifier: Apache-2.0
// The rules that keep two clusters apart while cluster ids cannot: before a cluster has committed its id, and before a
// node has applied it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/model/join.h"
#include "kernel/model/life.h"

namespace chronik::membership {

// What a peer has said about itself.
struct PeerIdentity {
  NodeId node;
  uint64_t incarnation = 0;
  std::string cluster_id;  // empty: it has none yet, or has not told it
};

// Answers a JoinRequest on a node that cannot register the sender, because its metadata has no cluster id. `founders`
// is the list that this node would found a cluster with. A sender that may found with this node is added to `life`.
Result<model::JoinResponse> AnswerWithoutCluster(model::Life& life, const std::vector<NodeId>& founders, NodeId from,
                                                 uint64_t incarnation);

bool IsOfOtherCluster(const model::Life& life, const PeerIdentity& peer);

// Whether messages of the metadata group may pass to or from `peer`, acting as a member of `generation`. `registered`
// is the incarnation that the metadata has for that node, if any.
bool MayShareMetadata(const model::Life& life, const PeerIdentity& peer, uint32_t generation,
                      std::optional<uint64_t> registered);

}  // namespace chronik::membership
