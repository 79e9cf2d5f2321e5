// SPDX-License-Identifier: Apache-2.0
// A Socket under TLS that moves many records in one system call. Asio's own stream makes a call for each record, and
// a record for each buffer, which costs more than the encryption.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "plugins/transport_tcp/socket.h"

namespace chronik_transport_tcp {

class TlsSocket final : public Socket {
 public:
  TlsSocket(tcp::socket socket, std::shared_ptr<Tls> tls, std::string remote);

  void Handshake(bool dialled, IoDone done) override;
  void ReadSome(std::array<boost::asio::mutable_buffer, 2> into, IoDone done) override;
  void WriteSome(std::span<const boost::asio::const_buffer> from, IoDone done) override;
  std::string Identity() const override;
  std::string HandshakeFailure(error_code ec) const override;
  tcp::socket& tcp_socket() override { return socket_; }
  void CancelRead() override;

 private:
  using Buffers = std::array<boost::asio::mutable_buffer, 2>;

  void ContinueHandshake(IoDone done);
  void ReceiveAndDecrypt(Buffers into, IoDone done);
  // Both return the bytes of clear text, and set failure_ if OpenSSL fails.
  size_t Decrypt(Buffers into);
  size_t Encrypt(std::span<const boost::asio::const_buffer> from);
  // Reads once from the network, for OpenSSL.
  template <class Then>
  void Receive(Then then);
  // Writes all that OpenSSL has produced, and then reports `clear_bytes`.
  void Flush(size_t clear_bytes, IoDone done);
  void CompleteLater(IoDone done, size_t bytes);
  void NoteResult(int result);

  const std::shared_ptr<Tls> tls_;  // a reload must not free the keys during the handshake
  tcp::socket socket_;
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl_;
  std::unique_ptr<BIO, decltype(&BIO_free)> network_{nullptr, &BIO_free};  // the outer half of ssl_'s BIO pair
  error_code failure_;                                                     // of OpenSSL; it is final
  bool read_cancelled_ = false;
};

}  // namespace chronik_transport_tcp
