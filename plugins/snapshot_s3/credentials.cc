// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/credentials.h"

#include <sstream>

#include "plugins/sink_common/credential_cache.h"
#include "plugins/sink_common/credential_inputs.h"
#include "plugins/snapshot_s3/credential_options.h"

#include <chronik/sdk/secret_file.h>

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Error;

std::string Trimmed(const std::string& text) {
  constexpr const char* kSpace = " \t\r";
  const size_t begin = text.find_first_not_of(kSpace);
  return begin == std::string::npos ? "" : text.substr(begin, text.find_last_not_of(kSpace) - begin + 1);
}

}  // namespace

Credentials ParseProfile(const std::string& text, const std::string& profile) {
  Credentials found;
  bool ours = false;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    line = Trimmed(line);
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    if (line.front() == '[') {
      ours = line == "[" + profile + "]";
      continue;
    }
    const size_t equals = line.find('=');
    if (!ours || equals == std::string::npos) continue;
    const std::string key = Trimmed(line.substr(0, equals));
    const std::string value = Trimmed(line.substr(equals + 1));
    if (key == "aws_access_key_id") found.access_key = value;
    if (key == "aws_secret_access_key") found.secret_key = value;
    if (key == "aws_session_token") found.session_token = value;
  }
  return found;
}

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
  constexpr size_t kFileBytesMax = 16 << 20;
  const std::string bytes = chronik::sdk::ReadCredentialFile("credentials_file", file_, kFileBytesMax);
  Credentials found = ParseProfile(chronik::sdk::PlainText(bytes), profile_);
  if (found.access_key.empty() || found.secret_key.empty()) {
    throw Error(CHR_E_CONFIG, "credentials_file " + file_ + " has no aws_access_key_id and aws_secret_access_key in [" +
                                  profile_ + "]");
  }
  return found;
}

}  // namespace chronik_snapshot_s3
