// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/rights_lease.h"

#include <algorithm>

namespace chronik::security {
namespace {

// An election may take the other four fifths of a lease.
constexpr int kChecksPerLease = 5;
constexpr Duration kLongestRetryPause = std::chrono::milliseconds(250);
constexpr Duration kTimeForFirstCheck = std::chrono::seconds(5);

}  // namespace

void RightsLease::OnConfirmed(Instant began) { confirmed_ = std::max(confirmed_.value_or(began), began); }

bool RightsLease::IsOverdue(Instant now) const { return confirmed_ ? !Holds(now) : now - start_ >= kTimeForFirstCheck; }

Duration RightsLease::UntilNextCheck(Instant now) const {
  const Duration interval = max_age_ / kChecksPerLease;
  if (confirmed_ && now < *confirmed_ + interval) return *confirmed_ + interval - now;
  return std::min(interval, kLongestRetryPause);
}

}  // namespace chronik::security
