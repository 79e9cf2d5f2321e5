// SPDX-License-Identifier: Apache-2.0
// The keys that requests are signed with, by reference: from the environment, a file or a credential service.
#pragma once

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>

#include <chronik/sdk/host.h>

#include "plugins/snapshot_s3/common.h"

namespace chronik_snapshot_s3 {

class CredentialSource {
 public:
  explicit CredentialSource(const chronik::sdk::Host& host);
  ~CredentialSource();
  // Returns the current ones. Throws Error(CHR_E_CONFIG) that names what is missing, never a value. A credential
  // service may fail as CredentialProvider::Fetch describes; `timeout` limits each request to it unless it is zero.
  Credentials Load(const std::stop_token& stop, std::chrono::milliseconds timeout = {}) const;
  // Reports that S3 has rejected `expired`. Returns whether a later Load may return other credentials.
  bool Expire(const Credentials& expired);

 private:
  const bool from_file_;
  const std::string access_key_env_;
  const std::string secret_key_env_;
  const std::string session_token_env_;
  const std::string file_;
  const std::string profile_;
  std::unique_ptr<CredentialCache> cache_;  // null unless the source is a credential service
};

}  // namespace chronik_snapshot_s3
