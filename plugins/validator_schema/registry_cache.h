// SPDX-License-Identifier: Apache-2.0
// The registry's schemas in memory. Callers never wait: threads of its own fetch what is missing or old.
#pragma once

#include <chronik/sdk/worker_pool.h>

#include <future>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "registry_client.h"

namespace chronik_validator_schema {

// Any thread may call it.
class RegistryCache {
 public:
  // Throws if the credentials cannot be read.
  explicit RegistryCache(RegistrySettings settings);
  ~RegistryCache();

  Lookup Find(std::string_view topic, std::string_view id, const std::string& subject);
  // Empty while the registry responds.
  std::string Problem() const;

 private:
  using Clock = std::chrono::steady_clock;
  // The id and the subject. An id gains subjects over time, so the response for one says nothing about another.
  using Key = std::pair<std::string, std::string>;
  struct Entry {
    Lookup lookup;
    Clock::time_point expires;
    Clock::time_point used;
  };

  void Fetch(const Key& key, const std::string& topic);
  void PingUntilStopped();
  std::string Explain(const std::string& problem) const { return "schema registry " + settings_.url + ": " + problem; }
  // These need the lock.
  void Schedule(const Key& key, const std::string& topic);
  void Store(const Key& key, const Lookup& lookup);
  void Evict(const Key& newest);

  const RegistrySettings settings_;
  std::atomic<bool> stopping_{false};
  std::promise<void> stop_;
  const std::future<void> stopped_ = stop_.get_future();
  mutable std::mutex mutex_;
  std::map<Key, Entry> entries_;
  std::set<Key> fetching_;
  std::multiset<std::string> fetching_topics_;
  std::string ping_problem_;
  std::string fetch_problem_;  // of the last fetch
  Clock::time_point fetch_problem_expires_;
  sdk::WorkerPool workers_;  // last, so that its threads end first
};

}  // namespace chronik_validator_schema
