// SPDX-License-Identifier: Apache-2.0
// Gets access tokens with OAuth's client credentials grant, and reuses each for half of its lifetime. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "tools/client/oauth_settings.h"

namespace chronik::client {

class TokenSource {
 public:
  struct Token {
    std::string value;
    std::chrono::system_clock::time_point expires;
  };

  explicit TokenSource(OAuthSettings settings) : settings_(std::move(settings)) {}

  const OAuthSettings& settings() const { return settings_; }
  // Throws SecurityFailure, whose text has neither the secret nor a token.
  Token Get(std::chrono::milliseconds timeout, const std::atomic<bool>* interrupted = nullptr);
  // Drops a token that a broker has rejected.
  void Forget();

 private:
  const OAuthSettings settings_;
  std::mutex mutex_;
  Token token_;
  std::chrono::system_clock::time_point reusable_until_;
};

}  // namespace chronik::client
