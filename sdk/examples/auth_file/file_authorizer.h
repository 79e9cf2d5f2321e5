// SPDX-License-Identifier: Apache-2.0
// Decides from rules in memory, which a thread of its own replaces when the file changes.
#pragma once

#include <chronik/sdk/authorizer.h>
#include <chronik/sdk/reloadable.h>
#include <chronik/sdk/worker_pool.h>

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "rules.h"

namespace auth_file {

namespace sdk = chronik::sdk;

class FileAuthorizer {
 public:
  explicit FileAuthorizer(sdk::Host& host) : host_(host) {}

  void Start(sdk::NoSink) {
    const std::string path(host_.GetString("rules_file"));
    file_.emplace(host_, std::vector{path}, [path] { return std::make_shared<const Rules>(path); });
    Reload();
    reloader_.Start(1);
    const uint64_t interval_ns = host_.GetInt("reload_interval");
    timer_ = host_.StartTimer(interval_ns, interval_ns, &OnTimer, this);
  }

  void Stop(uint64_t) {
    host_.CancelTimer(timer_);
    reloader_.Close();
  }

  // Does not call Reloadable::Get, which reads the file and would block a shard.
  sdk::Decision Authorize(const sdk::Action& action) { return Current()->Decide(action); }

 private:
  // All timers share one thread, which must not wait for I/O. If a reload cannot be queued, the next tick tries again.
  static void OnTimer(void* arg) noexcept {
    auto* me = static_cast<FileAuthorizer*>(arg);
    sdk::Guard(nullptr, [me] {
      if (!me->reloader_.AwaitIdle(std::chrono::nanoseconds(0))) return;
      me->reloader_.Post([me] { sdk::Guard(nullptr, [me] { me->Reload(); }); });
    });
  }

  void Reload() {
    std::shared_ptr<const Rules> rules = file_->Get();
    const std::scoped_lock lock(mutex_);
    rules_.swap(rules);
  }

  std::shared_ptr<const Rules> Current() {
    const std::scoped_lock lock(mutex_);
    return rules_;
  }

  const sdk::Host& host_;
  std::optional<sdk::Reloadable<const Rules>> file_;
  std::mutex mutex_;  // held only to copy or replace rules_
  std::shared_ptr<const Rules> rules_;
  uint64_t timer_ = 0;
  sdk::WorkerPool reloader_;  // last: its thread uses the members above
};

}  // namespace auth_file
