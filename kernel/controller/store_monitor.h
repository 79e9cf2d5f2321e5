// SPDX-License-Identifier: Apache-2.0
// Watches each lane of the log store, and probes those that are idle. Drives health::LaneWatch.
#pragma once

#include <vector>

#include <functional>
#include <memory>
#include "kernel/controller/metadata_client.h"
#include "kernel/health/lane_watch.h"

namespace chronik::controller {

class StoreMonitor {
 public:
  StoreMonitor(Context& context, MetadataClient& metadata)
      : context_(context), metadata_(metadata), lanes_(context.shards.size()) {}

  // Every second. `on_change` runs for each lane whose finding changes.
  void Tick(const std::function<void()>& on_change);
  std::vector<model::Finding> findings() const;
  // Whether each lane that has a replica completes a new write in time. A shard that is stuck gives no answer.
  void Test(Duration timeout, Callback<bool> done);

 private:
  // These two run on the lane's shard.
  bool Probe(ShardId lane);
  void AwaitWrite(ShardId lane, const log::LaneProgress& before, Instant deadline, Callback<bool> done);

  Context& context_;
  MetadataClient& metadata_;
  std::vector<health::LaneWatch> lanes_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // for the timers on the shards
};

}  // namespace chronik::controller
