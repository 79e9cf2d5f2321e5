// SPDX-License-Identifier: Apache-2.0
// The bytes of a client connection, plain or under TLS.
#pragma once

#include <sys/sendfile.h>
#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <memory>
#include <span>
#include <utility>

#include "kernel/base/file_bytes.h"
#include "kernel/server/tls_channel.h"

namespace chronik::server {

class Stream {
 public:
  explicit Stream(boost::asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}

  boost::asio::ip::tcp::socket& socket() { return socket_; }
  TlsChannel* tls() { return tls_.get(); }  // null: plain text
  // Before anything is read. The socket must be non-blocking.
  TlsChannel& BeginTls(const TlsContext& context) { return *(tls_ = std::make_unique<TlsChannel>(socket_, context)); }

  template <class Handler>
  void AsyncReadSome(boost::asio::mutable_buffer buffer, Handler handler) {
    tls_ ? tls_->AsyncReadSome(buffer, std::move(handler)) : socket_.async_read_some(buffer, std::move(handler));
  }
  template <class Handler>
  void AsyncWriteSome(std::span<boost::asio::const_buffer> parts, Handler handler) {
    tls_ ? tls_->AsyncWriteSome(parts, std::move(handler)) : socket_.async_write_some(parts, std::move(handler));
  }
  // After would_block the next call must offer the same bytes. `more`: further bytes follow at once.
  size_t WriteSome(std::span<boost::asio::const_buffer> parts, bool more, boost::system::error_code& error) {
    return tls_ ? tls_->WriteSome(parts, error) : socket_.send(parts, more ? MSG_MORE : 0, error);
  }

  // TLS has to encrypt, so it copies anyway.
  bool can_send_files() const { return !tls_; }
  // Returns 0 without an error at the end of the file. A closed connection raises SIGPIPE, which chronikd ignores.
  size_t SendFile(FileLocation from, size_t size, boost::system::error_code& error) {
    auto position = static_cast<off_t>(from.position);
    const ssize_t sent = ::sendfile(socket_.native_handle(), from.fd, &position, size);
    error.assign(sent < 0 ? errno : 0, boost::system::system_category());
    return sent < 0 ? 0 : static_cast<size_t>(sent);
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
