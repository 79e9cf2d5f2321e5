// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/io_threads.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <exception>
#include <format>

#include <chronik/sdk/thread.h>

namespace chronik_transport_tcp {

void RunLoop(boost::asio::io_context& loop, const std::string& thread_name,
             chronik_transport_common::QuietLog& log) noexcept {
  ::pthread_setname_np(::pthread_self(), thread_name.c_str());
  for (;;) {
    try {
      loop.run();
      return;
    } catch (const std::exception& e) {  // out of memory: the operation is lost, and timeouts find what hangs
      log.Warn(std::string("the transport gave up an operation: ") + e.what());
    }
  }
}

std::shared_ptr<boost::asio::io_context> IoThreads::Choose(size_t threads_max) {
  const auto holders = [](const Worker& worker) { return worker.loop.use_count() - 1; };
  const bool all_held = std::ranges::all_of(workers_, [&](const Worker& worker) { return holders(worker) > 0; });
  if (all_held && workers_.size() < threads_max) StartOne();
  return workers_.empty() ? nullptr : std::ranges::min_element(workers_, {}, holders)->loop;
}

void IoThreads::StartOne() {
  const std::string name = std::format("tcp-io-{}", workers_.size());
  Worker& worker = workers_.emplace_back();
  try {
    // The first I/O object opens the loop's descriptors. That may fail, and must not in the middle of a move.
    const boost::asio::steady_timer first_object(*worker.loop);
    worker.thread = chronik::sdk::StartThread([this, name, &loop = *worker.loop] { RunLoop(loop, name, log_); });
  } catch (const std::exception& e) {
    workers_.pop_back();
    log_.Warn(std::format("cannot start the thread {}: {}", name, e.what()));
  }
}

void IoThreads::Stop() {
  for (Worker& worker : workers_) {
    worker.guard.reset();
    if (worker.thread.joinable()) worker.thread.join();
  }
}

}  // namespace chronik_transport_tcp
