// SPDX-License-Identifier: Apache-2.0
// The security settings of one Kafka listener.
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
