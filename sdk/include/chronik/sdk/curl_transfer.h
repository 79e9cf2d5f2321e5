// SPDX-License-Identifier: Apache-2.0
// A libcurl handle with the settings that every transfer needs.
#pragma once

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>
#include <map>
#include <memory>
#include <string>

#include <chronik/sdk/guard.h>
#include <chronik/sdk/system_authorities.h>

CHRONIK_SDK_BEGIN

// Never undone, because plugins are never unloaded. Throws Error.
inline void InitializeCurl() {
  static const CURLcode kCode = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (kCode != CURLE_OK) throw Error(CHR_E_INTERNAL, "libcurl cannot be initialized");
}

// All but letters, digits and -._~ as %XX.
inline std::string PercentEncode(const std::string& text) {
  const std::unique_ptr<char, decltype(&curl_free)> encoded(
      curl_easy_escape(nullptr, text.c_str(), static_cast<int>(text.size())), &curl_free);
  if (!encoded) throw std::bad_alloc();
  return encoded.get();
}

// For the names of hosts and headers.
inline std::string LowerCase(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

// One thread at a time. Throws Error if libcurl cannot start, or refuses an option.
class CurlTransfer {
 public:
  explicit CurlTransfer(const std::string& url, const char* protocols = "http,https") {
    InitializeCurl();
    handle_.reset(curl_easy_init());
    Set(CURLOPT_URL, url.c_str());
    Set(CURLOPT_PROTOCOLS_STR, protocols);
    Set(CURLOPT_NOSIGNAL, 1L);
    Set(CURLOPT_ERRORBUFFER, error_.data());
    Set(CURLOPT_USERAGENT, "chronik");  // web application firewalls refuse requests without one
    char* built_in = nullptr;
    curl_easy_getinfo(get(), CURLINFO_CAINFO, &built_in);
    if (const char* authorities = SystemAuthoritiesInsteadOf(built_in)) Set(CURLOPT_CAINFO, authorities);
  }
  CurlTransfer(const CurlTransfer&) = delete;
  CurlTransfer& operator=(const CurlTransfer&) = delete;

  CURL* get() const { return handle_.get(); }
  template <class Value>
  void Set(CURLoption option, Value value) {
    const CURLcode code = curl_easy_setopt(get(), option, value);
    if (code != CURLE_OK)
      throw Error(CHR_E_CONFIG, "libcurl's option " + std::to_string(option) + ": " + curl_easy_strerror(code));
  }
  // A longer body ends the transfer with CURLE_WRITE_ERROR.
  void CollectBody(std::string* body, size_t bytes_max) {
    body_ = body;
    body_bytes_max_ = bytes_max;
    Set(CURLOPT_WRITEFUNCTION, &OnBody);
    Set(CURLOPT_WRITEDATA, this);
  }

  // Of HTTP; 0 before the response.
  long status() const {
    long status = 0;
    curl_easy_getinfo(get(), CURLINFO_RESPONSE_CODE, &status);
    return status;
  }
  // The headers of the final response, with names in lower case. A repeated header has its last value.
  std::map<std::string, std::string> ResponseHeaders() const {
    constexpr int kHeadersMax = 256;  // libcurl walks all headers for each one
    std::map<std::string, std::string> headers;
    curl_header* header = nullptr;
    for (int count = 0; count < kHeadersMax; ++count) {
      header = curl_easy_nextheader(get(), CURLH_HEADER, -1, header);
      if (header == nullptr) break;
      // libcurl 7.88 gives the line break as the value of an empty header.
      headers[LowerCase(header->name)].assign(header->value, std::strcspn(header->value, "\r\n"));
    }
    return headers;
  }
  std::string Explain(CURLcode code) const {
    std::string text = error_[0] != '\0' ? error_.data() : curl_easy_strerror(code);
    // The time in "Failed to connect ... after 3 ms: ..." varies, and the host logs each new text of an outage.
    const size_t begin = text.find(" after ");
    const size_t end = text.find(" ms: ", begin);
    if (end != std::string::npos) text.replace(begin, end + std::string_view(" ms").size() - begin, "");
    return text;
  }

 private:
  static size_t OnBody(const char* data, size_t, size_t size, void* transfer) {
    const auto& self = *static_cast<CurlTransfer*>(transfer);
    return self.body_->append(data, size).size() <= self.body_bytes_max_ ? size : 0;
  }

  std::array<char, CURL_ERROR_SIZE> error_{};  // libcurl writes it until the handle is destroyed
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle_{nullptr, &curl_easy_cleanup};
  std::string* body_ = nullptr;
  size_t body_bytes_max_ = 0;
};

CHRONIK_SDK_END
