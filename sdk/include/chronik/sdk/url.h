// SPDX-License-Identifier: Apache-2.0
// The parts of an http or https URL, parsed by libcurl so that checks see the host that libcurl will connect to.
#pragma once

#include <arpa/inet.h>
#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>

#include <chronik/sdk/curl_transfer.h>

CHRONIK_SDK_BEGIN

struct Url {
  bool https = false;
  std::string host;  // in lower case; an IPv6 address has its brackets
  std::string port;  // empty for the scheme's default
  std::string path;  // starts with '/'
  bool has_user_info = false;
  bool has_query = false;  // or a fragment

  bool IsLoopback() const {
    in_addr address{};
    return host == "localhost" || host == "[::1]" ||
           (::inet_pton(AF_INET, host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == IN_LOOPBACKNET);
  }
  std::string Authority() const { return port.empty() ? host : host + ":" + port; }
  std::string Origin() const { return (https ? "https://" : "http://") + Authority(); }
};

// Resolves `text` against `base` unless that is empty. Returns nullopt unless the result is an http or https URL.
inline std::optional<Url> ParseUrl(const std::string& text, const std::string& base = "") {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  if (!parsed) throw std::bad_alloc();
  const auto set = [&](const std::string& url) {
    return curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_PATH_AS_IS) == CURLUE_OK;
  };
  const auto get = [&](CURLUPart part, unsigned flags = 0) -> std::optional<std::string> {
    char* value = nullptr;
    if (curl_url_get(parsed.get(), part, &value, flags) != CURLUE_OK) return std::nullopt;
    return std::unique_ptr<char, decltype(&curl_free)>(value, &curl_free).get();
  };
  if (text.empty() || (!base.empty() && !set(base)) || !set(text)) return std::nullopt;
  const std::string scheme = get(CURLUPART_SCHEME).value_or("");
  if (scheme != "http" && scheme != "https") return std::nullopt;
  return Url{.https = scheme == "https",
             .host = LowerCase(get(CURLUPART_HOST).value_or("")),
             .port = get(CURLUPART_PORT, CURLU_NO_DEFAULT_PORT).value_or(""),
             .path = get(CURLUPART_PATH).value_or("/"),
             .has_user_info = get(CURLUPART_USER) || get(CURLUPART_PASSWORD),
             .has_query = get(CURLUPART_QUERY) || get(CURLUPART_FRAGMENT)};
}

// Quotes a URL for a message without the parts that can hold a secret: user, password, query and fragment. The URL may
// be malformed.
inline std::string QuoteUrl(std::string_view url) {
  constexpr const char* kRedacted = "[redacted]";
  constexpr size_t kQuotedUrlBytesMax = 80;
  std::string shown;
  // A password may contain '/', '?' or '#', so everything up to the last '@' is dropped.
  if (const size_t at_sign = url.rfind('@'); at_sign != std::string_view::npos) {
    if (url.starts_with("http://") || url.starts_with("https://")) shown = url.substr(0, url.find("://") + 3);
    shown += kRedacted;
    url.remove_prefix(at_sign);
  }
  const size_t query = url.find_first_of("?#");
  shown += url.substr(0, std::min(query, kQuotedUrlBytesMax));
  if (query != std::string_view::npos) shown += url[query] + std::string(kRedacted);
  return "'" + shown + "'";
}

// Checks that `url` is an http or https URL without user, password or query, and returns it without trailing slashes.
// Throws Error(CHR_E_CONFIG) that starts with `name`.
inline std::string CheckedServiceUrl(const std::string& name, std::string url) {
  const std::optional<Url> parsed = ParseUrl(url);
  if (!parsed || parsed->has_user_info || parsed->has_query)
    throw Error(CHR_E_CONFIG, name + ": " + QuoteUrl(url) + " must be an http or https URL without user or query");
  while (url.ends_with('/')) url.pop_back();
  return url;
}

CHRONIK_SDK_END
