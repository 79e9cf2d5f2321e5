// SPDX-License-Identifier: Apache-2.0
// TLS by Thrift's sockets: both ends authenticate, and each learns the identity of the other.
#pragma once

#include <thrift/transport/TSSLSocket.h>

#include <memory>
#include <string>

#include <chronik/sdk/node_tls.h>

namespace chronik_transport_thrift {

class TlsSocket final : public apache::thrift::transport::TSSLSocket {
 public:
  TlsSocket(std::shared_ptr<apache::thrift::transport::SSLContext> context,
            std::shared_ptr<const chronik::sdk::NodeTls> node, int fd)
      : TSSLSocket(std::move(context), fd), node_(std::move(node)) {}
  const std::string& identity() const { return identity_; }  // after the first read or write
  // Why `e` came before the greeting was over, if TLS is why; empty otherwise.
  std::string Failure(const std::exception& e) const;

 private:
  void authorize() override;  // after the handshake

  const std::shared_ptr<const chronik::sdk::NodeTls> node_;  // a reload must not free the keys during the handshake
  std::string identity_;
};

class TlsFactory final : public apache::thrift::transport::TSSLSocketFactory {
 public:
  // Throws chronik::sdk::Error(CHR_E_CONFIG) that names the file it cannot use.
  TlsFactory(const chronik::sdk::Host& host, const chronik::sdk::NodeTlsSettings& settings);
  std::shared_ptr<TlsSocket> Make(int fd, bool server);

 private:
  const std::shared_ptr<const chronik::sdk::NodeTls> node_;
};

}  // namespace chronik_transport_thrift
