// SPDX-License-Identifier: Apache-2.0
// The calls of one lane that have no answer yet. With one call at a time, a lane would carry one batch in each round
// trip, and every frame would wait for the answer to the one before it.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "plugins/transport_thrift/checksum.h"
#include "plugins/transport_thrift/link.h"

namespace chronik_transport_thrift {

// The lane's thread only. All methods throw if the connection fails.
class CallPipeline {
 public:
  CallPipeline(Env& env, const Link& link) : env_(env), link_(link), node_(link.protocol()) {}

  // Without frames, asks for a sign of life. Returns when another call may follow.
  void Call(const std::vector<std::string>& frames);
  // Takes the answers that arrive until `wake` is set. Returns false if the lane is idle, and a sign of life is due.
  bool AwaitWork(const Wake& wake);
  // Waits until the peer's host has taken all frames.
  void Drain();

 private:
  using Clock = std::chrono::steady_clock;

  int32_t TakeAnswer();

  Env& env_;
  const Link& link_;
  rpc::NodeClient node_;
  std::deque<size_t> unanswered_;  // what the frames of each call count for; 0: it is `rest`
  size_t unanswered_bytes_ = 0;
  int32_t untaken_frames_ = 0;  // as of the last answer
  Clock::time_point waiting_since_;
};

}  // namespace chronik_transport_thrift
