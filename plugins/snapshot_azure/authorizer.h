// SPDX-License-Identifier: Apache-2.0
// Authorizes requests with the one source that the option `credentials` names. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "plugins/sink_common/credential_cache.h"
#include "plugins/sink_common/http_client.h"

namespace chronik_snapshot_azure {

class Authorizer {
 public:
  explicit Authorizer(const chronik::sdk::Host& host);

  struct Grant {
    chronik_sink_common::Credentials secrets;
    std::string description;  // names the credential in messages
  };
  // Adds the credential to a request that is otherwise complete. Throws as CredentialProvider::Fetch does.
  Grant Authorize(chronik_sink_common::HttpRequest* request, const std::stop_token& stop);
  // Drops an access token that the server has rejected. Returns false for the other kinds of credential.
  bool Invalidate(const Grant& rejected);

 private:
  Grant AddSharedKey(chronik_sink_common::HttpRequest* request) const;
  Grant AddSas(chronik_sink_common::HttpRequest* request) const;
  std::string LoadSecret(const char* variable) const;
  std::string OriginOfSecret(const char* variable) const { return file_.empty() ? variable : "credentials_file"; }

  const chronik::sdk::Host& host_;
  const std::string source_;
  const std::string file_;
  std::optional<chronik_sink_common::CredentialCache> tokens_;  // set for an identity
};

}  // namespace chronik_snapshot_azure
