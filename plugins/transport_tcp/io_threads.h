// SPDX-License-Identifier: Apache-2.0
// The threads that run the connections of busy lanes, each with an event loop. They start when they are needed.
// On the transport's loop, and after its end.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <memory>
#include <string>
#include <thread>

#include "plugins/transport_common/reports.h"

namespace chronik_transport_tcp {

// Runs `loop` on this thread until it has no work left.
void RunLoop(boost::asio::io_context& loop, const std::string& thread_name,
             chronik_transport_common::QuietLog& log) noexcept;

class IoThreads {
 public:
  explicit IoThreads(chronik_transport_common::QuietLog& log) : log_(log) {}
  ~IoThreads() { Stop(); }
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;

  // The loop with the fewest holders, or a new one if all are held and there are fewer than `threads_max`. Null if no
  // thread can be started. It must not be held beyond the life of this object.
  std::shared_ptr<boost::asio::io_context> Choose(size_t threads_max);
  // Waits until all sockets are idle or closed.
  void Stop();

 private:
  struct Worker {
    std::shared_ptr<boost::asio::io_context> loop = std::make_shared<boost::asio::io_context>(1);
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard{loop->get_executor()};
    std::thread thread;
  };

  void StartOne();

  chronik_transport_common::QuietLog& log_;
  std::deque<Worker> workers_;
};

}  // namespace chronik_transport_tcp
