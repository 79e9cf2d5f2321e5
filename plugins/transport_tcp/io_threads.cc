// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/io_threads.h"

#include <algorithm>

#include <chronik/sdk/thread.h>

namespace chronik_transport_tcp {

void IoThreads::Start(size_t count, const std::function<void(boost::asio::io_context&)>& run) {
  while (workers_.size() < count) {
    Worker& worker = workers_.emplace_back();
    worker.thread = chronik::sdk::StartThread([run, &loop = *worker.loop] { run(loop); });
  }
}

void IoThreads::Stop() {
  for (Worker& worker : workers_) {
    worker.guard.reset();
    if (worker.thread.joinable()) worker.thread.join();
  }
}

std::shared_ptr<boost::asio::io_context> IoThreads::LeastUsed() const {
  if (workers_.empty()) return nullptr;
  return std::ranges::min_element(workers_, {}, [](const Worker& worker) { return worker.loop.use_count(); })->loop;
}

}  // namespace chronik_transport_tcp
