// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/throttle.h"

#include <algorithm>

namespace chronik::api {

void Throttle::Begin(const metadata::MetadataImage& image, std::string_view client_id) {
  if (image.clients().quotas.empty()) return;
  quotas_ = &session_->Quotas(image, client_id);
  Charge(metadata::QuotaKind::kRequestPercent, 0);  // a request's own time is known only after its response
}

const security::Quota* Throttle::Find(metadata::QuotaKind kind) const {
  if (quotas_ == nullptr) return nullptr;
  const auto& quota = quotas_->at(static_cast<size_t>(kind));
  return quota ? &*quota : nullptr;
}

bool Throttle::IsInDebt(metadata::QuotaKind kind) const {
  const security::Quota* const quota = Find(kind);
  return quota != nullptr && services_->quotas().Charge(*quota, 0, services_->Now(shard_)) > Duration(0);
}

void Throttle::Charge(metadata::QuotaKind kind, double amount) {
  const security::Quota* const quota = Find(kind);
  if (quota == nullptr) return;
  const Instant now = services_->Now(shard_);
  const Duration delay = services_->quotas().Charge(*quota, amount, now);
  if (delay == Duration(0)) return;
  constexpr std::chrono::minutes kLongestMute{10};  // a muted connection does not notice that its client has gone
  delay_ = std::max(delay_, delay);
  session_->muted_until = std::max(session_->muted_until.value_or(now), now + std::min<Duration>(delay, kLongestMute));
}

bool Throttle::AdmitMutations(int64_t partitions, bool strict) {
  const security::Quota* const quota = Find(metadata::QuotaKind::kMutations);
  if (quota == nullptr) return true;
  const auto amount = static_cast<double>(std::max<int64_t>(partitions, 0));
  if (!strict) {
    Charge(metadata::QuotaKind::kMutations, amount);
    return true;
  }
  const bool in_debt = IsInDebt(metadata::QuotaKind::kMutations);
  if (in_debt) {
    Charge(metadata::QuotaKind::kMutations, 0);
  } else {
    services_->quotas().Charge(*quota, amount, services_->Now(shard_));
  }
  return !in_debt;
}

}  // namespace chronik::api
