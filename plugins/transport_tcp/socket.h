// SPDX-License-Identifier: Apache-2.0
// A connected TCP socket, plain or under TLS, behind one face. One read and one write at a time, on its loop.
#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include <chronik/sdk/node_tls_settings.h>

namespace chronik_transport_tcp {

using boost::asio::ip::tcp;
using boost::system::error_code;
using IoDone = std::function<void(error_code, size_t)>;

struct Tls;

class Socket {
 public:
  virtual ~Socket() = default;

  // Precedes all reads and writes. A plain socket that was dialled completes at once.
  virtual void Handshake(bool dialled, IoDone done) = 0;
  // Fills the first buffer before the second. The memory must live until `done`.
  virtual void ReadSome(std::array<boost::asio::mutable_buffer, 2> into, IoDone done) = 0;
  virtual void WriteSome(std::span<const boost::asio::const_buffer> from, IoDone done) = 0;
  // The identity that the peer proved in the handshake. Empty without TLS.
  virtual std::string Identity() const = 0;
  // After a handshake that failed with `ec`: why, in words. Empty if the peer left without sending a byte.
  virtual std::string HandshakeFailure(error_code ec) const = 0;
  virtual tcp::socket& tcp_socket() = 0;

  // Both end pending operations with an error, later. After CancelRead, which needs an idle writer, no byte is lost.
  void Close();
  virtual void CancelRead();
  // Binds an idle socket to another loop. False: it stays where it is.
  bool MoveTo(boost::asio::io_context& loop);
  std::string remote() const { return remote_; }  // for messages

 protected:
  std::string remote_;
};

// Both set TCP_NODELAY and keepalive. A dialled socket is plain if `tls` is NULL.
std::unique_ptr<Socket> MakeDialledSocket(tcp::socket socket, std::shared_ptr<Tls> tls);
// Plain or TLS, as the peer's first byte says and `settings` allow. `settings` must outlive the socket.
std::unique_ptr<Socket> MakeAcceptedSocket(tcp::socket socket, const chronik::sdk::NodeTlsSettings& settings,
                                           std::shared_ptr<Tls> tls);

}  // namespace chronik_transport_tcp
