// SPDX-License-Identifier: Apache-2.0
// An instance of <chronik/authenticator.h> in the kernel's terms.
#pragma once

#include <chronik/authenticator.h>

#include <atomic>
#include <memory>
#include <string>
#include "kernel/base/clock.h"
#include "kernel/security/sasl.h"

namespace chronik::auth {

class PluginAuthenticator {
 public:
  PluginAuthenticator(const chr_authenticator& table, void* self) : table_(table), self_(self) {}

  bool Checks(security::Mechanism mechanism) const;
  // `done` runs on any thread, possibly inside the call.
  void Check(const security::Credentials& credentials, Callback<Result<security::Identity>> done) const;
  // Empty unless the plugin has only failed or kept silent for a while. Call it regularly, from one thread at a time.
  std::string Failure(Instant now);

 private:
  struct Counts {
    std::atomic<uint64_t> decided{0};
    std::atomic<bool> asked{false};  // since the latest decision
  };

  const chr_authenticator table_;
  void* const self_;
  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
  uint64_t seen_decided_ = 0;
  Instant worked_at_;
};

}  // namespace chronik::auth
