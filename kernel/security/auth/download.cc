// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/download.h"

#include <format>

#include <chronik/sdk/curl_tls.h>
#include <chronik/sdk/curl_transfer.h>

namespace chronik::auth {
namespace {

constexpr size_t kDocumentBytesMax = 1 << 20;
constexpr long kDownloadTimeoutMs = 10000;

int IsCancelled(void* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(flag)->load() ? 1 : 0;
}

}  // namespace

Result<std::string> Download(const std::string& url, const std::string& ca_file, const std::string& token_file,
                             const std::atomic<bool>& cancelled) try {
  sdk::CurlTransfer curl(url, "http,https,file");
  std::string document;
  curl.CollectBody(&document, kDocumentBytesMax);
  curl.Set(CURLOPT_FAILONERROR, 1L);
  curl.Set(CURLOPT_TIMEOUT_MS, kDownloadTimeoutMs);
  curl.Set(CURLOPT_NOPROGRESS, 0L);
  curl.Set(CURLOPT_XFERINFOFUNCTION, IsCancelled);
  curl.Set(CURLOPT_XFERINFODATA, &cancelled);
  if (url.starts_with("https://")) sdk::CurlTls({.ca_file = ca_file, .ca_option = "ca_file"}).Apply(curl.get());
  if (!token_file.empty()) {
    curl.Set(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    curl.Set(CURLOPT_XOAUTH2_BEARER, sdk::ReadSecret("bearer_token_file", token_file).c_str());
  }
  const CURLcode code = curl_easy_perform(curl.get());
  if (code == CURLE_WRITE_ERROR) return Error{ErrorCode::kInvalidArgument, "the document has more than 1 MiB"};
  if (code != CURLE_OK) return Error{ErrorCode::kTimedOut, curl.Explain(code)};
  if (curl.status() >= 300)
    return Error{ErrorCode::kInvalidArgument, std::format("it redirects, with HTTP status {}", curl.status())};
  return document;
} catch (const sdk::Error& error) {
  return Error{ErrorCode::kConfig, error.what()};
}

}  // namespace chronik::auth
