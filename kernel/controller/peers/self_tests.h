// SPDX-License-Identifier: Apache-2.0
// Has the other nodes try their disks and their links now. Safe-to-stop cannot rely on their statuses, because a fault
// on an idle node takes seconds to show there.
#pragma once

#include <map>

#include "kernel/controller/context.h"
#include "kernel/controller/peers/store_monitor.h"

namespace chronik::controller {

class SelfTests {
 public:
  using Results = std::map<NodeId, model::SelfTest>;

  SelfTests(Context& context, StoreMonitor& store);

  // A peer that does not answer has failed.
  void AskPeers(Callback<Results> done);

 private:
  void Run(Callback<Result<model::SelfTest>> done);

  Context& context_;
  StoreMonitor& store_;
};

}  // namespace chronik::controller
