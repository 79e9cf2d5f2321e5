// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/pacer.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace chronik::link_kafka {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr std::chrono::seconds kQuotaWindow{12};  // Kafka's default, and the sample that it is filling
constexpr std::chrono::milliseconds kPace{250};
constexpr Seconds kCycleMax{1};
constexpr double kHeadroom = 1.5;
constexpr double kProbeGrowth = 1.5;
constexpr double kRateMin = 16 << 10;

}  // namespace

uint32_t Pacer::Begin(uint32_t max_bytes, Time now) {
  // A distant source or a busy host makes the cycle longer than the pace.
  const Seconds cycle = std::exchange(throttled_, false) ? kPace : std::clamp<Seconds>(now - sent_, kPace, kCycleMax);
  sent_ = now;
  limit_ = max_bytes;
  while (!admitted_.empty() && now - admitted_.front().time > kQuotaWindow) admitted_.pop_front();
  if (now >= probes_from_ && rate_ * Seconds(kPace).count() > limit_) rate_ = 0;
  if (rate_ == 0) return max_bytes;
  // Kafka cuts a batch at the limit, and the useless part counts against the quota. One byte yields one whole batch.
  const double batches = std::ceil(rate_ * cycle.count() / batch_bytes_);
  limit_ = std::min(limit_, batches * batch_bytes_);
  return batches > 1 ? static_cast<uint32_t>(limit_) : 1;
}

void Pacer::OnRecords(size_t bytes, size_t batch_bytes, Time now) {
  const auto size = static_cast<double>(bytes);
  if (admitted_.empty() || now - admitted_.back().time >= kPace) admitted_.push_back({now, 0});
  admitted_.back().bytes += size;
  batch_bytes_ = std::max(static_cast<double>(batch_bytes), 1.0);
  if (rate_ == 0) return;
  due_ = std::max(due_,
                  sent_ + std::chrono::duration_cast<Time::duration>(std::min<Seconds>(Seconds(size / rate_), kPace)));
  if (now >= probes_from_ && size >= limit_ / 2) rate_ *= kProbeGrowth;
}

void Pacer::OnThrottle(Time now) {
  double bytes = 0;
  for (const Sample& sample : admitted_) bytes += sample.bytes;
  const Seconds span = admitted_.empty() ? kCycleMax : std::max<Seconds>(now - admitted_.front().time, kCycleMax);
  rate_ = std::max(kHeadroom * bytes / span.count(), kRateMin);
  // A large fetch may be throttled while the window is far from full, and then the admitted bytes say little.
  const bool was_large = limit_ > bytes / 2;
  if (was_large) rate_ = std::clamp(limit_, kRateMin, rate_);
  probes_from_ = was_large ? now : now + kQuotaWindow;
  due_ = std::max(due_, sent_ + kPace);
  throttled_ = true;
}

}  // namespace chronik::link_kafka
