// SPDX-License-Identifier: Apache-2.0
// The bytes of a client connection, plain or under TLS.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <span>
#include <utility>

#include "kernel/server/tls_channel.h"

namespace chronik::server {

class Stream {
 public:
  explicit Stream(boost::asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}

  boost::asio::ip::tcp::socket& socket() { return socket_; }
  // Before anything is read. The socket must be non-blocking.
  TlsChannel& BeginTls(SSL_CTX* context) { return *(tls_ = std::make_unique<TlsChannel>(socket_, context)); }

  template <class Handler>
  void AsyncReadSome(boost::asio::mutable_buffer buffer, Handler handler) {
    tls_ ? tls_->AsyncReadSome(buffer, std::move(handler)) : socket_.async_read_some(buffer, std::move(handler));
  }
  template <class Handler>
  void AsyncWriteSome(std::span<boost::asio::const_buffer> parts, Handler handler) {
    tls_ ? tls_->AsyncWriteSome(parts, std::move(handler)) : socket_.async_write_some(parts, std::move(handler));
  }
  // After would_block the next call must offer the same bytes.
  size_t WriteSome(std::span<boost::asio::const_buffer> parts, boost::system::error_code& error) {
    return tls_ ? tls_->WriteSome(parts, error) : socket_.write_some(parts, error);
  }

  void Close() {
    if (tls_) tls_->Shutdown();
    boost::system::error_code ignored;
    static_cast<void>(socket_.shutdown(boost::asio::ip::tcp::socket::shutdown_both, ignored));
    static_cast<void>(socket_.close(ignored));
  }

 private:
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<TlsChannel> tls_;
};

}  // namespace chronik::server
