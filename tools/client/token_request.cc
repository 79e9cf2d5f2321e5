// SPDX-License-Identifier: Apache-2.0
#include "tools/client/token_request.h"

#include <json/json.h>

#include <algorithm>
#include <format>
#include <memory>
#include <utility>

namespace chronik::client {

TokenRequest::TokenRequest(std::string failure, const std::string& url, sdk::ProxyUse proxy, const TokenLimits& limits)
    : failure_(std::move(failure)), curl_(url) {
  using std::chrono::milliseconds;
  constexpr size_t kBodyBytesMax = 1 << 20;
  curl_.CollectBody(&body_, kBodyBytesMax);
  const auto left = std::chrono::ceil<milliseconds>(limits.deadline - std::chrono::steady_clock::now());
  sdk::HttpPolicy{.proxy = proxy, .timeout = std::max(left, milliseconds(1)), .interrupted = limits.interrupted}.Apply(
      curl_, url);
}

std::string TokenRequest::Send(ErrorCode error_code, const std::string& untrusted) {
  curl_.Set(CURLOPT_HTTPHEADER, headers_.get());
  if (const CURLcode code = curl_easy_perform(curl_.get()); code != CURLE_OK)
    throw NoToken(std::format("{}: {}{}", failure_, curl_.Explain(code),
                              code == CURLE_PEER_FAILED_VERIFICATION ? untrusted : ""));
  if (curl_.status() == 200) return std::move(body_);
  curl_off_t retry_after = 0;
  curl_easy_getinfo(curl_.get(), CURLINFO_RETRY_AFTER, &retry_after);
  const std::string error = error_code(body_);
  throw NoToken(std::format("{}: HTTP status {}{}", failure_, curl_.status(), error.empty() ? "" : ", " + error),
                std::chrono::seconds(retry_after));
}

std::string JsonField(const std::string& body, const char* name) {
  const std::unique_ptr<Json::CharReader> reader(Json::CharReaderBuilder().newCharReader());
  try {
    Json::Value root;
    return reader->parse(body.data(), body.data() + body.size(), &root, nullptr) ? root[name].asString() : "";
  } catch (const Json::Exception&) {
    return "";
  }
}

}  // namespace chronik::client
