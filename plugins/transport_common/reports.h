// SPDX-License-Identifier: Apache-2.0
// What a transport tells its host: losses, warnings and counters.
#pragma once

#include <cstdint>
#include <format>
#include <string>

#include <chronik/sdk/host.h>
#include <mutex>

namespace chronik_transport_common {

// Why a connection is no more, in the words of on_peer.
struct Loss {
  chr_status status = CHR_E_IO;
  std::string why;

  bool operator==(const Loss&) const = default;
};

// At most one warning a second; the next one says how many were left out. [any]
class QuietLog {
 public:
  explicit QuietLog(const chronik::sdk::Host& host) : host_(host) {}
  void Warn(const std::string& text) {
    const std::scoped_lock lock(mutex_);
    const uint64_t now_ns = host_.MonoNs();
    if (now_ns < next_ns_) {
      ++left_out_;
      return;
    }
    next_ns_ = now_ns + 1'000'000'000;
    host_.Warn(left_out_ == 0 ? text : std::format("{} (and {} more such warnings)", text, left_out_));
    left_out_ = 0;
  }

 private:
  const chronik::sdk::Host& host_;
  std::mutex mutex_;
  uint64_t next_ns_ = 0;
  uint64_t left_out_ = 0;
};

struct Counters {
  Counters(const chronik::sdk::Host& host, const std::string& prefix)
      : sent_bytes(host.DefineCounter((prefix + "_sent_bytes").c_str(), "bytes", "Bytes of frames sent")),
        received_bytes(host.DefineCounter((prefix + "_received_bytes").c_str(), "bytes", "Bytes of frames received")),
        connects(host.DefineCounter((prefix + "_connects_total").c_str(), "", "Sessions that were established")),
        losses(host.DefineCounter((prefix + "_losses_total").c_str(), "", "Sessions that were lost")),
        rejects(host.DefineCounter((prefix + "_rejects_total").c_str(), "",
                                   "Connections closed because of malformed or forbidden input")) {}
  chronik::sdk::Counter sent_bytes;
  chronik::sdk::Counter received_bytes;
  chronik::sdk::Counter connects;
  chronik::sdk::Counter losses;
  chronik::sdk::Counter rejects;
};

}  // namespace chronik_transport_common
