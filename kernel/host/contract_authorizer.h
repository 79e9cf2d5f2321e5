// SPDX-License-Identifier: Apache-2.0
// An authorizer between the kernel and the plugin's: the same table, with every call checked against interfaces/ABI.md.
#pragma once

#include <chronik/authorizer.h>

#include <atomic>

#include "kernel/host/contract_monitor.h"

namespace chronik::host {

// Outlives the plugin's instance. Thread-safe.
class ContractAuthorizer {
 public:
  // `self`: the plugin's instance, which `real` takes.
  ContractAuthorizer(const chr_authorizer& real, void* self, ContractMonitor* monitor);
  ContractAuthorizer(const ContractAuthorizer&) = delete;
  ContractAuthorizer& operator=(const ContractAuthorizer&) = delete;

  // The table for the kernel, with this object as `self`.
  static const chr_authorizer& Table();

  // After stop completed, and after destroy returned.
  void Stopped() { stopped_ = true; }
  void Destroyed() {}

 private:
  int32_t Authorize(const chr_action* action);

  const chr_authorizer real_;
  void* const self_;
  ContractMonitor* const monitor_;
  std::atomic<bool> stopped_{false};
};

}  // namespace chronik::host
