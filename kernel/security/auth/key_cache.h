// SPDX-License-Identifier: Apache-2.0
// The identity provider's keys, as last read. While the provider cannot be reached the former keys stay in use.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "kernel/base/timer.h"
#include "kernel/security/jwks.h"

namespace chronik::auth {

class KeyCache {
 public:
  using Fetch = std::function<Result<std::string>()>;  // returns the JWKS; may block

  // After a failure, and between the reads that unknown keys cause, which any stranger can ask for.
  static constexpr std::chrono::seconds kShortestInterval{10};

  // `thread` runs the fetches and nothing urgent. Reading begins at once.
  KeyCache(Executor& thread, Fetch fetch, Duration interval);

  // Any thread. Null until the first success.
  std::shared_ptr<const security::KeySet> keys() const;
  // Any thread. Empty if the latest read has succeeded.
  std::string failure() const;
  // Any thread. Reads the keys unless an unknown key caused that recently, then runs `done` on the cache's thread.
  void OnUnknownKey(Task done);
  // Any thread; the destructor may run once `thread` has ended.
  void Stop();

 private:
  void Read();

  Executor& thread_;
  const Fetch fetch_;
  const Duration interval_;
  Timer timer_;
  std::optional<Instant> last_demand_;
  mutable std::mutex mutex_;
  std::string failure_;  // of the latest read
  std::shared_ptr<const security::KeySet> keys_;
};

}  // namespace chronik::auth
