// SPDX-License-Identifier: Apache-2.0
// The threads of the option io_threads, each with an event loop. They only read, write and encrypt.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <thread>

namespace chronik_transport_tcp {

class IoThreads {
 public:
  IoThreads() = default;
  ~IoThreads() { Stop(); }
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;

  void Start(size_t count, const std::function<void(boost::asio::io_context&)>& run);
  // Waits until all sockets are idle or closed.
  void Stop();
  // The loop with the fewest holders, or null without threads. It must not be held beyond the life of this object.
  std::shared_ptr<boost::asio::io_context> LeastUsed() const;

 private:
  struct Worker {
    std::shared_ptr<boost::asio::io_context> loop = std::make_shared<boost::asio::io_context>(1);
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard{loop->get_executor()};
    std::thread thread;
  };

  std::deque<Worker> workers_;
};

}  // namespace chronik_transport_tcp
