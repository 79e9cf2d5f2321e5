// SPDX-License-Identifier: Apache-2.0
// The event loop on which a connection runs. A connection begins on the transport's loop and moves at most once. [any]
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <utility>

namespace chronik_transport_tcp {

class Placement : public std::enable_shared_from_this<Placement> {
 public:
  explicit Placement(boost::asio::io_context& loop) : loop_(&loop) {}

  // Runs `fn` later on the connection's loop. If the connection has moved by then, `fn` follows it.
  template <class Fn>
  void Post(Fn fn) {
    boost::asio::io_context* const loop = loop_.load();
    boost::asio::post(*loop, [self = shared_from_this(), loop, fn = std::move(fn)]() mutable {
      self->loop_.load() == loop ? fn() : self->Post(std::move(fn));
    });
  }

  // Hands the connection over. Called on the old loop, which must not touch the connection's I/O state afterwards.
  void MoveTo(boost::asio::io_context& loop) { loop_.store(&loop); }

 private:
  std::atomic<boost::asio::io_context*> loop_;
};

}  // namespace chronik_transport_tcp
