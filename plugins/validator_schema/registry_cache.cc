// SPDX-License-Identifier: Apache-2.0
#include "registry_cache.h"

namespace chronik_validator_schema {
namespace {

// Clients choose the ids, so the fetches are limited, and one topic cannot fill the queue.
constexpr size_t kFetchThreads = 4;
constexpr size_t kFetchesMax = 256;
constexpr size_t kFetchesOfATopicMax = 8;
constexpr auto kPauseAfterMiss = std::chrono::milliseconds(20);

constexpr auto kRejectionLasts = std::chrono::seconds(1);
constexpr auto kFailureLasts = std::chrono::milliseconds(250);
constexpr auto kProblemLasts = std::chrono::seconds(10);

// Misses count nothing, so that they displace no schema. The pause after each one limits their number.
size_t WeightOf(const Lookup& lookup) { return lookup.schema ? lookup.text_bytes + 1024 : 0; }

}  // namespace

RegistryCache::RegistryCache(RegistrySettings settings) : settings_(std::move(settings)) {
  const RegistryClient reads_credentials(settings_, stopping_);
  workers_.Start(kFetchThreads + 1);
  workers_.Post([this] { PingUntilStopped(); });
}

RegistryCache::~RegistryCache() {
  stopping_ = true;
  stop_.set_value();
}

Lookup RegistryCache::Find(std::string_view topic, std::string_view id, const std::string& subject) {
  const Key key(id, subject);
  const Clock::time_point now = Clock::now();
  const std::scoped_lock lock(mutex_);
  const auto found = entries_.find(key);
  const bool fresh = found != entries_.end() && now < found->second.expires;
  if (!fresh) Schedule(key, std::string(topic));
  if (found == entries_.end() || (!fresh && found->second.lookup.outcome == Lookup::kRejected))
    return {Lookup::kUndecided, Explain("waiting for a schema")};
  found->second.used = now;
  return found->second.lookup;
}

std::string RegistryCache::Problem() const {
  const std::scoped_lock lock(mutex_);
  return ping_problem_.empty() && Clock::now() < fetch_problem_expires_ ? fetch_problem_ : ping_problem_;
}

void RegistryCache::Schedule(const Key& key, const std::string& topic) {
  if (fetching_.size() >= kFetchesMax || fetching_topics_.count(topic) >= kFetchesOfATopicMax) return;
  if (!fetching_.insert(key).second) return;
  fetching_topics_.insert(topic);
  workers_.Post([this, key, topic] { Fetch(key, topic); });
}

void RegistryCache::Fetch(const Key& key, const std::string& topic) {
  if (stopping_) return;
  Lookup lookup;
  try {
    lookup = RegistryClient(settings_, stopping_).Fetch(key.first, key.second);
  } catch (const std::exception& error) {
    lookup.reason = Explain(error.what());
  }
  {
    const std::scoped_lock lock(mutex_);
    fetching_.erase(key);
    fetching_topics_.erase(fetching_topics_.find(topic));
    Store(key, lookup);
    Evict(key);
  }
  if (!lookup.schema) std::this_thread::sleep_for(kPauseAfterMiss);
}

void RegistryCache::Store(const Key& key, const Lookup& lookup) {
  const Clock::time_point now = Clock::now();
  const bool failed = lookup.outcome == Lookup::kUndecided;
  fetch_problem_ = failed ? lookup.reason : "";
  fetch_problem_expires_ = now + kProblemLasts;
  Entry& entry = entries_[key];
  entry.used = now;
  if (!failed || !entry.lookup.schema) entry.lookup = lookup;  // a known schema outlasts an outage
  // The refresh of a known schema is not urgent, and must leave the queue to new ones.
  entry.expires = now + (entry.lookup.schema ? settings_.refresh_interval : failed ? kFailureLasts : kRejectionLasts);
}

void RegistryCache::Evict(const Key& newest) {
  const Clock::time_point now = Clock::now();
  std::erase_if(entries_, [now](const auto& item) { return !item.second.lookup.schema && item.second.expires < now; });
  size_t bytes = 0;
  for (const auto& [key, entry] : entries_) bytes += WeightOf(entry.lookup);
  if (bytes <= settings_.cache_bytes) return;
  std::multimap<Clock::time_point, decltype(entries_)::iterator> by_use;
  for (auto it = entries_.begin(); it != entries_.end(); ++it) {
    if (it->second.lookup.schema && it->first != newest) by_use.emplace(it->second.used, it);
  }
  // Frees a tenth more, so that a full cache is not sorted for each schema.
  for (const auto& [used, entry] : by_use) {
    if (bytes <= settings_.cache_bytes / 10 * 9) break;
    bytes -= WeightOf(entry->second.lookup);
    entries_.erase(entry);
  }
}

// Lets health name an outage before a producer needs a new schema.
void RegistryCache::PingUntilStopped() {
  do {
    std::string problem;
    try {
      RegistryClient(settings_, stopping_).Ping();
    } catch (const std::exception& error) {
      problem = Explain(error.what());
    }
    const std::scoped_lock lock(mutex_);
    ping_problem_ = std::move(problem);
  } while (stopped_.wait_for(settings_.poll_interval) == std::future_status::timeout);
}

}  // namespace chronik_validator_schema
