// SPDX-License-Identifier: Apache-2.0
// Remembers the outcome of recent password checks, right and wrong ones. A check takes milliseconds, and a fleet of
// clients presents the same password again and again.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "kernel/security/sasl.h"

namespace chronik::auth {

// Thread-safe. Keeps only keyed hashes, which cover the stored credentials, so a change of those needs no invalidation.
class PasswordCache {
 public:
  PasswordCache();

  std::optional<bool> Find(const security::Credentials& credentials);
  // Takes milliseconds unless Find has the answer.
  bool IsPassword(const security::Credentials& credentials);

 private:
  static constexpr size_t kEntriesMax = 4096;  // of each outcome, so that guesses do not displace right passwords

  std::string HashOf(const security::Credentials& credentials) const;

  std::string key_;
  std::mutex mutex_;
  std::set<std::string> right_;
  std::set<std::string> wrong_;
};

}  // namespace chronik::auth
