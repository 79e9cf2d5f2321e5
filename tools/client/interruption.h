// SPDX-License-Identifier: Apache-2.0
// Lets another thread end a transfer of libcurl.
#pragma once

#include <chronik/sdk/curl_transfer.h>

#include <atomic>

namespace chronik::client {

// `interrupted` may be null.
inline void AbortWhen(const std::atomic<bool>* interrupted, sdk::CurlTransfer& curl) {
  if (interrupted == nullptr) return;
  const curl_xferinfo_callback give_up = [](void* flag, auto...) {
    return *static_cast<const std::atomic<bool>*>(flag) ? 1 : 0;
  };
  curl.Set(CURLOPT_XFERINFOFUNCTION, give_up);
  curl.Set(CURLOPT_XFERINFODATA, interrupted);
  curl.Set(CURLOPT_NOPROGRESS, 0L);
}

}  // namespace chronik::client
