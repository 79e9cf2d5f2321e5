// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/lease_watch.h"

#include <chrono>
#include <utility>

#include "kernel/archive/sweep.h"
#include "kernel/base/mutation.h"

namespace chronik::archive {

void LeaseWatch::OnListed(LeaseMark found, Term own_term, Instant begun) {
  constexpr int kIntervalsWaited = 3;
  const Term before = std::exchange(listed_in_, own_term).value_or(Term{});
  if (found.epoch > newest_.epoch && !CHRONIK_MUTANT(copy_ignores_the_lease)) {
    newest_ = found;
    abandoned_branch_runs_ = IsRecoveryBetween(found.term, before);
  }
  const bool recovered = IsRecoveryBetween(before, own_term);
  if (recovered || !watching_since_) watching_since_ = begun;
  waited_ = (waited_ && !recovered) || begun - *watching_since_ >= kIntervalsWaited * interval_ || newest_.epoch == 0 ||
            CHRONIK_MUTANT(young_copy_takes_the_lease);
}

bool LeaseWatch::IsLost(LeaseMark own) const {
  return newest_.epoch > own.epoch && (abandoned_branch_runs_ || !IsRecoveryBetween(newest_.term, own.term));
}

bool LeaseWatch::MayUpload(LeaseMark own) const { return listed_in_ && newest_.epoch <= own.epoch; }

bool LeaseWatch::MayRenew(LeaseMark own) const {
  return waited_ && listed_in_ && !IsRecoveryBetween(*listed_in_, own.term) && !IsLost(own);
}

bool LeaseWatch::IsOverdue(LeaseMark found, WallTime now) const {
  const auto oldest = std::chrono::floor<std::chrono::milliseconds>(now - interval_ * 3 / 2).time_since_epoch();
  return std::cmp_less(found.epoch, oldest.count());
}

bool LeaseWatch::IsRenewedByOther(LeaseMark found, LeaseMark own, WallTime now) const {
  const auto ahead = std::chrono::floor<std::chrono::milliseconds>(now + 3 * interval_);
  return found.epoch > own.epoch && !IsOverdue(found, now) && IsOverdue(found, ahead);
}

}  // namespace chronik::archive
