// SPDX-License-Identifier: Apache-2.0
// Runs the large scans of a shard one after another. However many clients ask at once, the shard then runs one slice at
// a time, and builds one large result.
#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "kernel/base/scan.h"

namespace chronik {

class ScanQueue {
 public:
  explicit ScanQueue(Executor& executor) : executor_(executor) {}

  // The first slice runs inside this call, so a small scan never waits.
  void Run(std::unique_ptr<Scan> scan) {
    if (scan->RunSlice()) return;
    std::shared_ptr<Waiting> waiting = waiting_.lock();
    if (!waiting || waiting->empty()) {
      waiting_ = waiting = std::make_shared<Waiting>();
      PostSlice(executor_, waiting);
    }
    waiting->emplace_back(CurrentActivity().name, std::move(scan));
  }

 private:
  using Waiting = std::deque<std::pair<std::string_view, std::unique_ptr<Scan>>>;

  static void PostSlice(Executor& executor, std::shared_ptr<Waiting> waiting) {
    executor.Post([&executor, waiting = std::move(waiting)] {
      NameActivity(waiting->front().first);
      if (waiting->front().second->RunSlice()) waiting->pop_front();
      if (!waiting->empty()) PostSlice(executor, waiting);
    });
  }

  Executor& executor_;
  std::weak_ptr<Waiting> waiting_;  // the posted task owns it, so the scans end with the shard's other tasks
};

}  // namespace chronik
