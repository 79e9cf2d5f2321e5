// SPDX-License-Identifier: Apache-2.0
#include "kernel/auth/download.h"

#include <chronik/sdk/curl_tls.h>
#include <curl/curl.h>

#include <array>
#include <memory>

namespace chronik::auth {
namespace {

constexpr size_t kDocumentBytesMax = 1 << 20;
constexpr long kDownloadTimeoutMs = 10000;

size_t AppendToDocument(char* data, size_t, size_t size, void* document) {
  auto& text = *static_cast<std::string*>(document);
  if (text.size() + size > kDocumentBytesMax) return 0;
  text.append(data, size);
  return size;
}

int IsCancelled(void* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(flag)->load() ? 1 : 0;
}

}  // namespace

Result<std::string> Download(const std::string& url, const std::string& ca_file, const std::string& token_file,
                             const std::atomic<bool>& cancelled) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(), curl_easy_cleanup);
  if (!curl) return Error{ErrorCode::kInternal, "libcurl cannot start"};
  std::string document;
  std::array<char, CURL_ERROR_SIZE> message{};
  curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_PROTOCOLS_STR, "http,https,file");
  curl_easy_setopt(curl.get(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl.get(), CURLOPT_FAILONERROR, 1L);
  curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT_MS, kDownloadTimeoutMs);
  curl_easy_setopt(curl.get(), CURLOPT_ERRORBUFFER, message.data());
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, AppendToDocument);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &document);
  curl_easy_setopt(curl.get(), CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl.get(), CURLOPT_XFERINFOFUNCTION, IsCancelled);
  curl_easy_setopt(curl.get(), CURLOPT_XFERINFODATA, &cancelled);
  curl_easy_setopt(curl.get(), CURLOPT_USERAGENT, "chronik");  // web application firewalls refuse requests without one
  try {
    if (url.starts_with("https://")) sdk::CurlTls({.ca_file = ca_file, .ca_option = "ca_file"}).Apply(curl.get());
    if (!token_file.empty()) {
      curl_easy_setopt(curl.get(), CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
      curl_easy_setopt(curl.get(), CURLOPT_XOAUTH2_BEARER, sdk::ReadSecret("bearer_token_file", token_file).c_str());
    }
  } catch (const sdk::Error& error) {
    return Error{ErrorCode::kConfig, error.what()};
  }
  const CURLcode code = curl_easy_perform(curl.get());
  if (code == CURLE_WRITE_ERROR) return Error{ErrorCode::kInvalidArgument, "the document has more than 1 MiB"};
  if (code != CURLE_OK)
    return Error{ErrorCode::kTimedOut, message[0] != '\0' ? message.data() : curl_easy_strerror(code)};
  long status = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  if (status >= 300)
    return Error{ErrorCode::kInvalidArgument, "it redirects, with HTTP status " + std::to_string(status)};
  return document;
}

}  // namespace chronik::auth
