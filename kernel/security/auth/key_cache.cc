// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/key_cache.h"

#include <algorithm>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::auth {

KeyCache::KeyCache(Executor& thread, Fetch fetch, Duration interval)
    : thread_(thread), fetch_(std::move(fetch)), interval_(interval), timer_(thread) {
  thread_.Post([this] { Read(); });
}

std::shared_ptr<const security::KeySet> KeyCache::keys() const {
  const std::scoped_lock lock(mutex_);
  return keys_;
}

std::string KeyCache::failure() const {
  const std::scoped_lock lock(mutex_);
  if (keys_ && keys_->size() == 0)
    return "it has no signing key of RSA with at least 2048 bits, EC or Ed25519; no token is accepted";
  if (keys_) return failure_;
  return (failure_.empty() ? "no answer yet" : failure_) + "; no token is accepted";
}

void KeyCache::OnUnknownKey(Task done) {
  thread_.Post([this, done = std::move(done)]() mutable {
    if (!last_demand_ || thread_.Now() - *last_demand_ >= kShortestInterval) {
      Read();
      last_demand_ = thread_.Now();
    }
    done();
  });
}

void KeyCache::Stop() {
  thread_.Post([this] { timer_.Cancel(); });
}

void KeyCache::Read() {
  const Result<std::string> document = fetch_();
  Result<security::KeySet> read = document.ok() ? security::KeySet::Parse(*document, keys().get()) : document.error();
  timer_.Start(read.ok() && read->size() > 0 ? interval_ : std::min<Duration>(interval_, kShortestInterval),
               [this] { Read(); });
  const std::scoped_lock lock(mutex_);
  const bool had_keys = keys_ != nullptr;
  if (!read.ok()) {
    if (std::exchange(failure_, read.error().message).empty()) {
      CHRONIK_LOG(kWarn) << "security.oauth.jwks_url: " << failure_
                         << (had_keys ? "; the former keys stay in use" : "; no token is accepted meanwhile");
    }
    return;
  }
  if (!std::exchange(failure_, "").empty() || !had_keys || read->size() != keys_->size())
    CHRONIK_LOG(kInfo) << "security.oauth.jwks_url: read " << read->size() << " keys";
  keys_ = std::make_shared<const security::KeySet>(*std::move(read));
}

}  // namespace chronik::auth
