// SPDX-License-Identifier: Apache-2.0
// What a Kafka listener asks of its clients.
#pragma once

#include <memory>
#include <string>

#include "kernel/metadata/image.h"
#include "kernel/security/principal_mapper.h"
#include "kernel/server/tls_context.h"

namespace chronik::server {

struct Listener {
  std::string name{metadata::kDefaultListener};
  bool sasl = false;
  std::shared_ptr<TlsContext> tls = {};   // null: plain text
  security::PrincipalMapper mapper = {};  // for client certificates, without SASL
};

}  // namespace chronik::server
