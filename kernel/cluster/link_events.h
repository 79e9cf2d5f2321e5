// SPDX-License-Identifier: Apache-2.0
// The events that the links between nodes report to their owner.
#pragma once

#include <chronik/transport.h>

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/cluster/hello.h"
#include "kernel/cluster/message_wire.h"

namespace chronik::cluster {

enum class Lane : uint32_t {
  kControl = CHR_LANE_CONTROL,
  kReplication = CHR_LANE_REPLICATION,
  kForward = CHR_LANE_FORWARD,
};

class LinkEvents {
 public:
  virtual ~LinkEvents() = default;
  // On the shard that has the groups.
  virtual void OnMessages(ShardId shard, std::vector<GroupMessage> messages) = 0;
  // The rest on the home shard. A frame of another kind than kMessages, whole.
  virtual void OnFrame(NodeId from, FrameKind kind, Bytes frame) = 0;
  // A connection begins: what the other end says of itself, and it is welcome. Before OnPeer.
  virtual void OnHello(NodeId peer, const Hello& hello) = 0;
  // The handshake has refused a node of another cluster.
  virtual void OnOtherCluster(NodeId /*peer*/, const Hello& /*hello*/) {}
  // kClosed in `why`: its process may be gone. Repeated with the same `up` when the reason changes.
  virtual void OnPeer(NodeId peer, bool up, bool process_gone, const std::string& why) = 0;
};

}  // namespace chronik::cluster
