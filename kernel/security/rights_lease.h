// SPDX-License-Identifier: Apache-2.0
// Decides how long a node may rely on its copy of the users and ACLs, and when it confirms them again (decision 70).
//
// A check succeeds if the node has applied all that was committed when the check began. The lease counts from that
// beginning, so a slow answer or a paused process cannot prolong it.
#pragma once

#include <optional>

#include "kernel/base/clock.h"

namespace chronik::security {

class RightsLease {
 public:
  // The lease does not hold before its first confirmation.
  RightsLease(Duration max_age, Instant start) : max_age_(max_age), start_(start) {}

  // Answers may come in any order.
  void OnConfirmed(Instant began);

  Instant end() const { return confirmed_ ? *confirmed_ + max_age_ : Instant::min(); }
  bool Holds(Instant now) const { return now < end(); }
  // The lease does not hold, although a node that has just started has had the time for a check.
  bool IsOverdue(Instant now) const;
  // Asked when a check begins, and when one succeeds.
  Duration UntilNextCheck(Instant now) const;

 private:
  Duration max_age_;
  Instant start_;
  std::optional<Instant> confirmed_;
};

}  // namespace chronik::security
