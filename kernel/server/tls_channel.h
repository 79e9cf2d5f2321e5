// SPDX-License-Identifier: Apache-2.0
// The server's end of a TLS connection over a non-blocking socket. Asio's own stream makes a system call and a copy for
// each 16 KiB record, and keeps a write's buffers until it ends, which EvictableWrite cannot allow.
#pragma once

#include <openssl/bio.h>
#include <openssl/types.h>

#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/server/tls_context.h"

namespace chronik::server {

// Used on the socket's thread only. A handler must keep the channel and the socket alive, and never runs inside the
// call.
class TlsChannel {
 public:
  using SocketError = boost::system::error_code;
  using Handler = UniqueFunction<void(const SocketError&, size_t bytes)>;
  using Parts = std::span<const boost::asio::const_buffer>;

  TlsChannel(boost::asio::ip::tcp::socket& socket, const TlsContext& context);
  ~TlsChannel();
  TlsChannel(const TlsChannel&) = delete;
  TlsChannel& operator=(const TlsChannel&) = delete;

  // Computes on `worker`, which never touches the socket.
  void Handshake(Executor& worker, Handler done);
  bool on_worker() const { return on_worker_; }
  // Whether a step of the handshake has been answered since the previous call.
  bool TakeProgress() { return std::exchange(progressed_, false); }
  // Why the handshake failed; empty if the client merely went away.
  const std::string& failure() const { return failure_; }
  // The subject of the client's verified certificate, if it has shown one.
  std::optional<std::string> PeerSubject() const;
  // After the handshake: whether the current revocation lists have a certificate of the client's chain. Cheap.
  bool IsRevoked();

  void AsyncReadSome(boost::asio::mutable_buffer buffer, Handler done);
  void AsyncWriteSome(Parts parts, Handler done);
  // After would_block the next call must offer the same bytes, though they may have moved.
  size_t WriteSome(Parts parts, SocketError& error);
  // Sends close_notify if the socket takes it at once.
  void Shutdown();

 private:
  static BIO_METHOD* MakeBioMethod();
  void Compute(Executor& worker, Handler done);
  void OnComputed(Executor& worker, const SocketError& error, Handler done);
  int Receive(char* data, int size);
  size_t Encrypt(Parts parts);
  SocketError Flush();
  SocketError ErrorOf(int result);
  template <class Retry>
  void Await(boost::asio::socket_base::wait_type what, Handler done, Retry retry);
  void Complete(Handler done, const SocketError& error, size_t bytes);

  boost::asio::ip::tcp::socket& socket_;
  const TlsContext& context_;
  uint64_t checked_generation_;
  SSL* const ssl_;
  bool progressed_ = false;
  bool on_worker_ = false;  // the worker owns `ssl_` and the members below
  std::atomic<bool> abandoned_{false};
  std::string incoming_;      // read for the worker
  std::string outgoing_;      // records that the socket has not taken yet
  size_t sent_ = 0;           // of outgoing_
  size_t encrypted_ = 0;      // the caller's bytes in outgoing_
  bool drained_ = false;      // the last read emptied the socket, so the next one waits first
  bool broken_ = false;       // OpenSSL forbids further calls
  SocketError socket_error_;  // of the last read
  std::string failure_;
};

}  // namespace chronik::server
