// SPDX-License-Identifier: Apache-2.0
// The exchange by which a node with an empty data directory finds or founds its cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::model {

struct JoinRequest {
  uint64_t incarnation = 0;  // of the sender's data directory
  std::string host;
  uint16_t port = 0;
  std::string rack;
  std::string rpc_address;
};

struct JoinResponse {
  // The responder's state. The numbers are on the wire.
  enum class Standing : uint8_t {
    kNew = 0,       // its data directory is empty, too
    kFounding = 1,  // it has begun to found a cluster
    kMember = 2,    // it belongs to a cluster, which has now registered the sender
  };
  Standing standing = Standing::kNew;
  std::vector<NodeId> founders;  // kNew, kFounding: the responder's list; empty if it has none yet
  uint32_t generation = 0;       // kMember: the sender's generation
  std::string cluster_id = {};   // kMember; release 0.1.0 neither sends nor accepts it
};

}  // namespace chronik::model
