// SPDX-License-Identifier: Apache-2.0
// The connections that carry one lane of a session. They move to I/O threads once the lane is busy. On the loop.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "plugins/transport_tcp/connection.h"
#include "plugins/transport_tcp/scaling.h"

namespace chronik_transport_tcp {

class Stripes {
 public:
  explicit Stripes(Env& env) : env_(env), meter_(env.host.MonoNs()) {}

  size_t size() const { return connections_.size(); }
  // Whether the load at the last Spread deserved another connection.
  bool too_few() const { return size() < wanted_; }

  void Add(std::shared_ptr<Connection> connection) { connections_.push_back(std::move(connection)); }

  // `total_work` is that of all frames of the lane so far.
  void Spread(uint64_t total_work, uint64_t now_ns) {
    wanted_ = env_.scaling.StripesFor(meter_.Update(total_work, now_ns));
    if (wanted_ == 0) return;
    for (const auto& connection : connections_) connection->MoveToIoThread();
  }

  // A connection that times out closes its session from inside this call. The session must outlive the call.
  void Tick(uint64_t now_ns) {
    for (const auto& connection : connections_) connection->Tick(now_ns);
  }

  void Close() {
    for (const auto& connection : connections_) connection->Close();
  }

 private:
  Env& env_;
  LoadMeter meter_;
  size_t wanted_ = 0;
  std::vector<std::shared_ptr<Connection>> connections_;
};

}  // namespace chronik_transport_tcp
