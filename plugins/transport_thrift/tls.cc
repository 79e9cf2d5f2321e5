// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_thrift/tls.h"

#include <openssl/ssl.h>

namespace chronik_transport_thrift {

using apache::thrift::transport::TSSLException;

void TlsSocket::authorize() {
  if (!node_->Authenticated(ssl_)) throw TSSLException("the peer has not authenticated");
  identity_ = node_->Identity(ssl_);
  if (identity_.empty()) throw TSSLException("a certificate without a name");
}

std::string TlsSocket::Failure(const std::exception& e) const {
  std::string reported = dynamic_cast<const TSSLException*>(&e) != nullptr ? e.what() : "";
  if (!identity_.empty()) return reported;
  if (reported.empty()) reported = "the peer closed the connection before it proved who it is";
  return ssl_ != nullptr ? node_->Failure(ssl_, reported) : reported;
}

TlsFactory::TlsFactory(const chronik::sdk::Host& host, const chronik::sdk::NodeTlsSettings& settings)
    : node_(std::make_shared<chronik::sdk::NodeTls>(host, settings, ctx_->get())) {
  // Closing writes nothing: it would raise SIGPIPE on a thread of the host. Lengths say where messages end.
  SSL_CTX_set_quiet_shutdown(ctx_->get(), 1);
}

std::shared_ptr<TlsSocket> TlsFactory::Make(int fd, bool server) {
  auto socket = std::make_shared<TlsSocket>(ctx_, node_, fd);
  socket->server(server);
  return socket;
}

}  // namespace chronik_transport_thrift
