// SPDX-License-Identifier: Apache-2.0
// An instance of <chronik/authorizer.h> as the authorizer's policy engine.
#pragma once

#include <chronik/authorizer.h>

#include "kernel/security/authorizer.h"

namespace chronik::auth {

class PluginPolicy final : public security::PolicyEngine {
 public:
  PluginPolicy(const chr_authorizer& table, void* self) : table_(table), self_(self) {}

  Decision Decide(const security::Action& action) override;

 private:
  const chr_authorizer table_;
  void* const self_;
};

}  // namespace chronik::auth
