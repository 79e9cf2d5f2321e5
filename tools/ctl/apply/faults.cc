// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/faults.h"

#include <algorithm>

#include "kernel/base/joined.h"

namespace chronik::ctl {

bool Faults::Collect(const std::function<void()>& check) {
  if (disconnected_) return false;
  try {
    check();
    return true;
  } catch (const Failure& failure) {
    disconnected_ = failure.code == kNotReachable || dynamic_cast<const SecurityFailure*>(&failure) != nullptr;
    if (code_ == kOk || failure.code == kUsage) code_ = failure.code;
    if (std::ranges::count(messages_, failure.what()) == 0) messages_.emplace_back(failure.what());
    return false;
  }
}

void Faults::ThrowIfAny() const {
  if (messages_.empty()) return;
  throw Failure(code_, Joined(messages_, "\n"));
}

}  // namespace chronik::ctl
