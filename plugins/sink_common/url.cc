// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/url.h"

#include <arpa/inet.h>
#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <new>

namespace chronik_sink_common {
namespace {

std::optional<std::string> UrlPart(CURLU* url, CURLUPart part, unsigned flags = 0) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, flags) != CURLUE_OK) return std::nullopt;
  const std::unique_ptr<char, decltype(&curl_free)> owner(text, &curl_free);
  return text;
}

}  // namespace

bool Url::IsLoopback() const {
  in_addr address{};
  return host == "localhost" || host == "[::1]" ||
         (::inet_pton(AF_INET, host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

std::optional<Url> ParseUrl(const std::string& text, const std::string& base) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> owner(curl_url(), &curl_url_cleanup);
  CURLU* parsed = owner.get();
  if (parsed == nullptr) throw std::bad_alloc();
  const auto set = [&](const std::string& url) {
    return curl_url_set(parsed, CURLUPART_URL, url.c_str(), CURLU_PATH_AS_IS) == CURLUE_OK;
  };
  if (text.empty() || (!base.empty() && !set(base)) || !set(text)) return std::nullopt;
  const std::string scheme = UrlPart(parsed, CURLUPART_SCHEME).value_or("");
  if (scheme != "http" && scheme != "https") return std::nullopt;
  Url url{.https = scheme == "https",
          .host = UrlPart(parsed, CURLUPART_HOST).value_or(""),
          .port = UrlPart(parsed, CURLUPART_PORT, CURLU_NO_DEFAULT_PORT).value_or(""),
          .path = UrlPart(parsed, CURLUPART_PATH).value_or("/"),
          .has_user_info = UrlPart(parsed, CURLUPART_USER) || UrlPart(parsed, CURLUPART_PASSWORD),
          .has_query = UrlPart(parsed, CURLUPART_QUERY) || UrlPart(parsed, CURLUPART_FRAGMENT)};
  std::transform(url.host.begin(), url.host.end(), url.host.begin(), [](unsigned char c) { return std::tolower(c); });
  return url;
}

}  // namespace chronik_sink_common
