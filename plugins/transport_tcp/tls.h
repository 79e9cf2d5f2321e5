// SPDX-License-Identifier: Apache-2.0
// Asio's TLS context, set up for connections between nodes.
#pragma once

#include <boost/asio/ssl/context.hpp>

#include <chronik/sdk/node_tls.h>

namespace chronik_transport_tcp {

struct Tls {
  // Throws chronik::sdk::Error(CHR_E_CONFIG) naming the file that cannot be used.
  Tls(const chronik::sdk::Host& host, const chronik::sdk::NodeTlsSettings& settings)
      : node(host, settings, context.native_handle()) {}

  boost::asio::ssl::context context{boost::asio::ssl::context::tls};
  const chronik::sdk::NodeTls node;
};

}  // namespace chronik_transport_tcp
