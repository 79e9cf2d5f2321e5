// SPDX-License-Identifier: Apache-2.0
// Has the leaders upload their pending records now, for an operator and for a stop of this node. Shard 0.
#pragma once

#include <memory>
#include <vector>

#include "features/archive/leader_agent.h"
#include "features/archive/requests.h"
#include "features/archive/stop_flush.h"
#include "kernel/broker/stop_duty.h"

namespace chronik::undelete {

class Flusher {
 public:
  Flusher(controller::Controller& controller, LeaderAgent& agent)
      : controller_(controller), context_(controller.context()), agent_(agent) {}

  // Starts all pending uploads, and tells what the archive lacks so far.
  void Flush(Callback<Result<std::vector<Unarchived>>> done);
  // See broker::StopDuty.
  void Finish(broker::StopDuty::Step step, Duration timeout, Callback<Status> done);

 private:
  struct Stopping {
    StopFlush flush;
    Instant deadline;
    Duration patience;   // with a sink that fails
    Instant working_at;  // when the uploads were last seen in progress
    Callback<Status> done;
    Order order;
  };

  void AskLeaders(const Order& order, Callback<Reports> done);
  // `staying` is null for the first step. Otherwise the partitions that have no majority among them are awaited.
  void Await(const std::set<NodeId>* staying, Order order, Instant deadline, Callback<Status> done);
  void Poll(const std::shared_ptr<Stopping>& stopping);
  void OnPolled(const std::shared_ptr<Stopping>& stopping);

  controller::Controller& controller_;
  controller::Context& context_;
  LeaderAgent& agent_;
};

}  // namespace chronik::undelete
