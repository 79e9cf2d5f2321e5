// SPDX-License-Identifier: Apache-2.0
// A scan that builds the response to a request.
#pragma once

#include <memory>
#include <utility>

#include "kernel/api/call.h"
#include "kernel/base/scan.h"

namespace chronik::api {

class CallScan : public Scan {
 public:
  CallScan(CallPtr call, size_t lists, size_t list_cost = 1) : Scan(lists, list_cost), call_(std::move(call)) {}

  static void Run(std::unique_ptr<CallScan> scan) {
    ScanQueue& queue = scan->call().services.scans(scan->call().shard);
    queue.Run(std::move(scan));
  }

  // Charges the client's quota. The first slice is part of the handler, whose time Dispatch charges.
  bool RunSlice() final {
    if (slices_++ == 0) return Scan::RunSlice();
    const Instant began = call_->services.Now(call_->shard);
    const bool finished = Scan::RunSlice();
    const Duration took = call_->services.Now(call_->shard) - began;
    call_->throttle.Charge(metadata::QuotaKind::kRequestPercent, security::TokenBucket::Seconds(took).count());
    return finished;
  }

 protected:
  Call& call() const { return *call_; }
  bool has_paused() const { return slices_ > 1; }

 private:
  const CallPtr call_;
  size_t slices_ = 0;
};

}  // namespace chronik::api
