// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/password_cache.h"

#include <random>

#include "kernel/security/crypto.h"
#include "kernel/security/scram.h"

namespace chronik::auth {

PasswordCache::PasswordCache() {
  constexpr int kKeyWords = 8;
  std::random_device random;
  for (int i = 0; i < kKeyWords; ++i) key_ += std::to_string(random());
}

std::string PasswordCache::HashOf(const security::Credentials& credentials) const {
  std::string text = credentials.user + '\0' + credentials.secret + '\0';  // PLAIN allows no NUL in either
  for (const auto& [mechanism, stored] : credentials.stored) text += stored.stored_key;
  return security::Hmac(security::Digest::kSha256, key_, text);
}

std::optional<bool> PasswordCache::Find(const security::Credentials& credentials) {
  const std::string hash = HashOf(credentials);
  const std::scoped_lock lock(mutex_);
  if (right_.contains(hash)) return true;
  return wrong_.contains(hash) ? std::optional(false) : std::nullopt;
}

bool PasswordCache::IsPassword(const security::Credentials& credentials) {
  if (const std::optional<bool> known = Find(credentials)) return *known;
  const bool right = security::IsPassword(credentials.stored, credentials.secret);
  const std::scoped_lock lock(mutex_);
  std::set<std::string>& entries = right ? right_ : wrong_;
  if (entries.size() == kEntriesMax) entries.clear();
  entries.insert(HashOf(credentials));
  return right;
}

}  // namespace chronik::auth
