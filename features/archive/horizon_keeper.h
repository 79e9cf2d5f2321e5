// SPDX-License-Identifier: Apache-2.0
// On the metadata's leader: surveys the partitions for a HorizonSearch, and stores each new horizon in the sink. The
// next survey tells it to the nodes, so none acts on a horizon that a restore would not find. Shard 0 only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/archive/horizon_search.h"
#include "features/archive/leader_agent.h"
#include "kernel/base/timer.h"
#include "kernel/controller/main/controller.h"

namespace chronik::undelete {

class HorizonKeeper {
 public:
  HorizonKeeper(controller::Controller& controller, LeaderAgent& agent);

  void Start();
  void Stop() { timer_.Cancel(); }

 private:
  // What this node has learned since it leads.
  struct Office {
    Instant advanced_at = {};
    Instant list_at = {};
    HorizonSearch search = {};
    std::optional<WallTime> stored = {};
    std::vector<std::string> keys = {};  // of the horizons in the sink
    std::string error = {};              // of the sink
  };

  bool InCharge() const;
  WallTime AgreedNow() const;
  void Tick();
  void List();
  void Survey(WallTime stored);
  void Store(WallTime horizon);
  void OnStored(WallTime horizon, const std::string& key);
  void Rest();
  std::string Problem() const;

  controller::Controller& controller_;
  controller::Context& context_;
  const archive::Options& options_;
  LeaderAgent& agent_;
  Timer timer_{context_.executor};
  Office office_ = {};
};

}  // namespace chronik::undelete
