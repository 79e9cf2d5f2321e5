// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/credentials.h"

#include <chronik/sdk/aws_credentials.h>

#include "plugins/sink_common/credential_cache.h"
#include "plugins/sink_common/credential_inputs.h"
#include "plugins/snapshot_s3/credential_options.h"

namespace chronik_snapshot_s3 {

using chronik::sdk::Error;

CredentialSource::CredentialSource(const chronik::sdk::Host& host)
    : from_file_(host.GetString("credentials") == "file"),
      access_key_env_(host.GetString("access_key_env")),
      secret_key_env_(host.GetString("secret_key_env")),
      session_token_env_(host.GetString("session_token_env")),
      file_(host.GetString("credentials_file")),
      profile_(host.GetString("profile")) {
  WarnOfUnusedCredentialOptions(host);
  if (auto provider = MakeCredentialProvider(host))
    cache_ = std::make_unique<CredentialCache>(host, std::move(provider));
}

CredentialSource::~CredentialSource() = default;

bool CredentialSource::Expire(const Credentials& expired) {
  if (cache_) cache_->Invalidate(expired);
  return cache_ || from_file_;
}

Credentials CredentialSource::Load(const std::stop_token& stop, std::chrono::milliseconds timeout) const {
  if (cache_) return cache_->Get({stop, timeout});
  if (!from_file_) {
    Credentials found{EnvironmentVariable(access_key_env_), EnvironmentVariable(secret_key_env_),
                      EnvironmentVariable(session_token_env_)};
    if (found.access_key.empty() || found.secret_key.empty()) {
      throw Error(CHR_E_CONFIG, "the environment variables " + access_key_env_ + " and " + secret_key_env_ +
                                    " must hold the keys for S3");
    }
    return found;
  }
  const chronik::sdk::AwsKeys found = chronik::sdk::ReadAwsProfile("credentials_file", file_, profile_);
  if (found.access_key.empty() || found.secret_key.empty()) {
    throw Error(CHR_E_CONFIG, "credentials_file " + file_ + " has no aws_access_key_id and aws_secret_access_key in [" +
                                  profile_ + "]");
  }
  return {found.access_key, found.secret_key, found.session_token};
}

}  // namespace chronik_snapshot_s3
