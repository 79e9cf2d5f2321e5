// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/retrier.h"

#include <algorithm>
#include <condition_variable>
#include <format>
#include <mutex>
#include <random>

namespace chronik_sink_common {
namespace {

using chronik::sdk::Error;
using std::chrono::milliseconds;

constexpr milliseconds kFirstPause(50);
constexpr milliseconds kLongestPause(5000);

// Doubled with each attempt, and anything from a half to the whole of that, so that clients do not return together.
milliseconds PauseAfter(int attempts) {
  thread_local std::mt19937_64 random{std::random_device()()};
  const milliseconds full = std::min(kLongestPause, kFirstPause * (1 << std::min(attempts - 1, 10)));
  return milliseconds(std::uniform_int_distribution<int64_t>(full.count() / 2, full.count())(random));
}

void Sleep(milliseconds time, const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  never.wait_for(lock, stop, time, [] { return false; });
}

}  // namespace

std::optional<chr_status> TransientStatus(const HttpResponse& response, chronik::sdk::ServerErrors errors) {
  if (response.status == 0) return response.timed_out ? CHR_E_TIMEOUT : CHR_E_IO;
  if (!chronik::sdk::IsRetriableHttpStatus(response.status, errors)) return std::nullopt;
  return response.status == 429 || response.status == 503 ? CHR_E_TIMEOUT : CHR_E_IO;
}

Retrier::Retrier(const chronik::sdk::Host& host, chronik::sdk::Counter retries)
    : host_(host), timeout_ns_(static_cast<uint64_t>(host.GetInt("retry_timeout"))), retries_(retries) {}

void Retrier::Run(const std::function<std::optional<Failure>()>& attempt, const std::stop_token& stop) const {
  const uint64_t began = host_.MonoNs();
  for (int attempts = 1; const std::optional<Failure> failure = attempt(); ++attempts) {
    if (stop.stop_requested()) throw Error(CHR_E_CANCELLED, failure->text);
    const milliseconds pause = PauseAfter(attempts);
    const uint64_t pause_ns = static_cast<uint64_t>(pause.count()) * 1'000'000;
    const uint64_t extended_ns = std::max(timeout_ns_, static_cast<uint64_t>(failure->retry_time_min.count()));
    if (!failure->retry || timeout_ns_ == 0 || host_.MonoNs() + pause_ns - began > extended_ns) {
      throw Error(failure->status, std::format("{}, try {}", failure->text, attempts));
    }
    retries_.Add();
    Sleep(pause, stop);
  }
}

}  // namespace chronik_sink_common
