// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/admission.h"

#include <algorithm>

#include "kernel/base/mutation.h"

namespace chronik::membership {

Result<model::JoinResponse> AnswerWithoutCluster(model::Life& life, const std::vector<NodeId>& founders, NodeId from,
                                                 uint64_t incarnation) {
  using Standing = model::JoinResponse::Standing;
  if (!life.generation) return model::JoinResponse{Standing::kNew, founders};
  if (life.established || !life.cluster_id.empty() || life.generation != 0u)
    return Error{ErrorCode::kNotController, "it belongs to a cluster, and has not loaded its metadata yet"};
  // A founder that has lost its disk may have voted already, so it must join with a new generation.
  if (life.cofounders.try_emplace(from, incarnation).first->second != incarnation)
    return Error{ErrorCode::kNotController, "it founds a cluster with another data directory of this node"};
  return model::JoinResponse{Standing::kFounding, life.founders};
}

bool IsOfOtherCluster(const model::Life& life, const PeerIdentity& peer) {
  if (CHRONIK_MUTANT(other_cluster_is_admitted)) return false;
  return !life.cluster_id.empty() && !peer.cluster_id.empty() && life.cluster_id != peer.cluster_id;
}

// Founders of different clusters have the same member ids, node N with generation 0. A later generation is given by
// one cluster, whose id the node learns with it.
bool MayShareMetadata(const model::Life& life, const PeerIdentity& peer, uint32_t generation,
                      std::optional<uint64_t> registered) {
  if (CHRONIK_MUTANT(other_cluster_is_admitted)) return true;
  if (!life.cluster_id.empty() && !peer.cluster_id.empty()) return life.cluster_id == peer.cluster_id;
  if (!life.established || life.generation != 0u || generation != 0) return true;
  if (std::find(life.founders.begin(), life.founders.end(), peer.node) == life.founders.end()) return false;
  if (registered == peer.incarnation) return true;
  if (const auto known = life.cofounders.find(peer.node); known != life.cofounders.end())
    return known->second == peer.incarnation;
  return life.cofounders.empty() && !registered;  // release 0.1.0 stored no cofounders
}

}  // namespace chronik::membership
