// SPDX-License-Identifier: Apache-2.0
// An instance of <chronik/authenticator.h> in the kernel's terms.
#pragma once

#include <chronik/authenticator.h>

#include "kernel/security/sasl.h"

namespace chronik::auth {

class PluginAuthenticator {
 public:
  PluginAuthenticator(const chr_authenticator& table, void* self) : table_(table), self_(self) {}

  bool Checks(security::Mechanism mechanism) const;
  // `done` runs on any thread, possibly inside the call.
  void Check(const security::Credentials& credentials, Callback<Result<security::Identity>> done) const;

 private:
  const chr_authenticator table_;
  void* const self_;
};

}  // namespace chronik::auth
