// SPDX-License-Identifier: Apache-2.0
#include "kernel/host/contract_authorizer.h"

#include <format>
#include <string>

namespace chronik::host {

ContractAuthorizer::ContractAuthorizer(const chr_authorizer& real, void* self, ContractMonitor* monitor)
    : real_(real), self_(self), monitor_(monitor) {}

const chr_authorizer& ContractAuthorizer::Table() {
  static constexpr chr_authorizer kTable{sizeof(chr_authorizer), 0, [](void* self, const chr_action* action) noexcept {
                                           return static_cast<ContractAuthorizer*>(self)->Authorize(action);
                                         }};
  return kTable;
}

int32_t ContractAuthorizer::Authorize(const chr_action* action) {
  if (stopped_) {
    monitor_->HostViolation("PLG-8", "authorize", "the instance is stopped");
    return CHR_DECISION_DENY;
  }
  const ContractMonitor::Call call(monitor_, "authorize", ContractMonitor::Call::Kind::kIo);
  const int32_t decision = real_.authorize(self_, action);
  if (decision == CHR_DECISION_DENY || decision == CHR_DECISION_ALLOW || decision == CHR_DECISION_ABSTAIN) {
    return decision;
  }
  monitor_->Violation("AZ-1", "authorize", std::format("it returned {}, which is not a decision", decision));
  return CHR_DECISION_DENY;
}

}  // namespace chronik::host
