// SPDX-License-Identifier: Apache-2.0
// The rules that the HTTP clients of plugins share: proxies, time limits, retriable statuses and headers with tokens.
// docs/plugin-http.md describes them. Needs libcurl.
#pragma once

#include <curl/curl.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <new>
#include <string>

#include <chronik/sdk/curl_transfer.h>

CHRONIK_SDK_BEGIN

// Which requests obey http_proxy, https_proxy, all_proxy and no_proxy.
enum class ProxyUse {
  kNever,
  kForHttps,  // over plain http a proxy could read a token, and would reach its own metadata service
  kAlways,
};

// A limit of zero is none; for connecting, it is libcurl's 300 s.
struct HttpPolicy {
  ProxyUse proxy = ProxyUse::kNever;
  std::chrono::milliseconds timeout{0};  // of the whole request
  std::chrono::milliseconds connect_timeout{0};
  std::chrono::seconds stall_timeout{0};           // without a byte in either direction
  const std::atomic<bool>* interrupted = nullptr;  // ends a request within a second; must outlive the transfer

  // Call it once, for a transfer whose requests all have the scheme of `url`.
  void Apply(CurlTransfer& transfer, const std::string& url) const {
    const bool https = curl_strnequal(url.c_str(), "https://", sizeof "https://" - 1) != 0;
    if (proxy == ProxyUse::kNever || (proxy == ProxyUse::kForHttps && !https)) transfer.Set(CURLOPT_PROXY, "");
    transfer.Set(CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.count()));
    transfer.Set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(connect_timeout.count()));
    if (stall_timeout.count() > 0) {
      transfer.Set(CURLOPT_LOW_SPEED_LIMIT, 1L);
      transfer.Set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(stall_timeout.count()));
    }
    transfer.Set(CURLOPT_QUICK_EXIT, 1L);  // or a transfer that has ended still waits for the name server
    if (interrupted == nullptr) return;
    const curl_xferinfo_callback give_up = [](void* flag, auto...) {
      return *static_cast<const std::atomic<bool>*>(flag) ? 1 : 0;
    };
    transfer.Set(CURLOPT_XFERINFOFUNCTION, give_up);
    transfer.Set(CURLOPT_XFERINFODATA, interrupted);
    transfer.Set(CURLOPT_NOPROGRESS, 0L);
  }
};

// Which statuses from 500 on are retriable.
enum class ServerErrors {
  kTemporary,  // 500, 502, 503 and 504; with the others, such as 501, a server rejects this request for good
  kAll,
};

// Whether the same request may succeed later, or at another server.
inline bool IsRetriableHttpStatus(long status, ServerErrors errors) {
  if (status == 408 || status == 429) return true;
  if (errors == ServerErrors::kAll) return status >= 500;
  return status == 500 || status == 502 || status == 503 || status == 504;
}

// The value of CURLOPT_HTTPHEADER. It must outlive the request.
class HttpHeaders {
 public:
  // Takes "Name: value". Throws Error(CHR_E_CONFIG) without the value if it has a line break: tokens come from files
  // and servers, and libcurl would send the rest as another header.
  void Add(const std::string& header) {
    if (header.find_first_of("\r\n") != std::string::npos) {
      throw Error(CHR_E_CONFIG,
                  "the value of the header " + header.substr(0, header.find(':')) + " contains a line break");
    }
    curl_slist* const head = curl_slist_append(list_.get(), header.c_str());
    if (head == nullptr) throw std::bad_alloc();
    if (!list_) list_.reset(head);
  }

  curl_slist* get() const { return list_.get(); }

 private:
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list_{nullptr, &curl_slist_free_all};
};

// A multi handle whose cleanup does not wait for a silent name server, or null without memory.
inline CURLM* NewCurlMulti() {
  // CURLMOPT_QUICK_EXIT is given by number, because the library may be newer than its headers. One that lacks the
  // option follows the transfer's CURLOPT_QUICK_EXIT.
  constexpr int kQuickExit = CURLOPTTYPE_LONG + 21;
  CURLM* const multi = curl_multi_init();
  if (multi != nullptr) curl_multi_setopt(multi, static_cast<CURLMoption>(kQuickExit), 1L);
  return multi;
}

CHRONIK_SDK_END
