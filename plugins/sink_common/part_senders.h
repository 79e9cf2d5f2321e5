// SPDX-License-Identifier: Apache-2.0
// The threads that send parts in the background, for all uploads of a sink. Each holds one part, so their number bounds
// the memory. Thread-safe.
#pragma once

#include <functional>
#include <future>
#include <mutex>

#include <chronik/sdk/host.h>
#include <chronik/sdk/worker_pool.h>

namespace chronik_sink_common {

// A failure crosses threads as plain data, because ThreadSanitizer cannot see the reference count of an exception.
struct PartResult {
  chr_status status = CHR_OK;
  chr_error error = {};
};

class PartSenders {
 public:
  explicit PartSenders(const chronik::sdk::Host& host);

  // Runs `send` on an idle thread. If there is none, runs it before returning, which slows the writer down.
  std::future<PartResult> Run(std::function<void()> send);

 private:
  const size_t limit_;
  std::mutex mutex_;
  size_t started_ = 0;
  size_t busy_ = 0;
  chronik::sdk::WorkerPool pool_;  // declared last because its threads use the members above
};

}  // namespace chronik_sink_common
