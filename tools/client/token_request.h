// SPDX-License-Identifier: Apache-2.0
// One HTTP request to a service that issues tokens or credentials. It follows no redirect, so a secret goes only to the
// given URL.
#pragma once

#include <chronik/sdk/http_policy.h>

#include <atomic>
#include <chrono>
#include <stdexcept>
#include <string>

namespace chronik::client {

struct IssuedToken {
  std::string value;
  std::chrono::seconds lifetime;
};

// The text has no secret.
class NoToken : public std::runtime_error {
 public:
  explicit NoToken(const std::string& why, std::chrono::seconds retry_after = {})
      : std::runtime_error(why), retry_after_(retry_after) {}
  // Zero unless the service has asked for a pause.
  std::chrono::seconds retry_after() const { return retry_after_; }

 private:
  std::chrono::seconds retry_after_;
};

struct TokenLimits {
  std::chrono::steady_clock::time_point deadline;
  const std::atomic<bool>* interrupted = nullptr;
};

class TokenRequest {
 public:
  // Returns the part of an error's body that may be shown, or an empty string.
  using ErrorCode = std::string (*)(const std::string& body);

  // `failure` begins the text of every NoToken.
  TokenRequest(std::string failure, const std::string& url, sdk::ProxyUse proxy, const TokenLimits& limits);

  sdk::CurlTransfer& curl() { return curl_; }
  void AddHeader(const std::string& header) { headers_.Add(header); }
  void Post(const std::string& form) { curl_.Set(CURLOPT_COPYPOSTFIELDS, form.c_str()); }
  // Returns the body of a 200, or throws NoToken. `untrusted` is the advice for a certificate that is rejected.
  std::string Send(ErrorCode error_code, const std::string& untrusted = "");

 private:
  const std::string failure_;
  std::string body_;
  sdk::HttpHeaders headers_;
  sdk::CurlTransfer curl_;
};

// Returns an empty string unless `body` is a JSON object with such a string or number.
std::string JsonField(const std::string& body, const char* name);

}  // namespace chronik::client
