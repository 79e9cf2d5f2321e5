// SPDX-License-Identifier: Apache-2.0
// Sends this node's pulse to all peers as often as an idle leader sends heartbeats, and wakes the quiet groups of a
// peer whose pulse stops or changes (membership/node_liveness.h). A pulse leaves only after every shard has answered,
// so a shard that hangs makes the whole node silent.
#pragma once

#include <cstdint>

#include "kernel/base/timer.h"
#include "kernel/controller/context.h"
#include "kernel/membership/node_liveness.h"

namespace chronik::controller {

class PulseExchange {
 public:
  explicit PulseExchange(Context& context);

  // The node has begun to serve.
  void Start();
  void Stop() { timer_.Cancel(); }

 private:
  void Tick();
  void AskShards();
  void Send(uint64_t epoch);
  void Publish(NodeId node, bool live);

  Context& context_;
  const uint32_t ticks_per_pulse_;  // a tick is a heartbeat interval here
  membership::NodeLiveness liveness_;
  uint64_t first_epoch_ = 0;
  uint64_t ticks_ = 0;
  bool asking_ = false;
  Timer timer_;
};

}  // namespace chronik::controller
