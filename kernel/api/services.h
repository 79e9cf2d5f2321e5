// SPDX-License-Identifier: Apache-2.0
// The services that handlers use: the broker, its security and quotas, and per shard the fetch sessions, scans and a
// clock.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "kernel/api/connection_gate.h"
#include "kernel/api/fetch_session.h"
#include "kernel/api/quota_hosts.h"
#include "kernel/api/quota_tracker.h"
#include "kernel/api/rows.h"
#include "kernel/base/clock.h"
#include "kernel/base/scan_queue.h"
#include "kernel/broker/broker.h"
#include "kernel/security/audit.h"
#include "kernel/security/authorizer.h"
#include "kernel/security/sasl.h"

namespace chronik::api {

class Call;

// The mechanisms and the users of PLAIN at one SASL listener.
struct ListenerLogins {
  std::vector<security::Mechanism> mechanisms;
  std::map<std::string, metadata::ClientState::Credentials> plain_users;  // if any, instead of the cluster's
};

// The objects outlive all requests.
struct SecurityServices {
  const std::vector<security::Mechanism>& MechanismsOf(const std::string& listener) const {
    const auto own = listeners.find(listener);
    return own != listeners.end() ? own->second.mechanisms : mechanisms;
  }

  const security::Authorizer* authorizer = nullptr;       // null: everything is allowed
  security::AuditSink* audit = nullptr;                   // may be null
  security::CredentialChecker* checker = nullptr;         // needed for PLAIN and OAUTHBEARER
  std::vector<security::Mechanism> mechanisms = {};       // of SASL listeners
  Duration max_session_lifetime{};                        // 0: none
  std::function<void(std::unique_ptr<Call>)> admin = {};  // serves ChronikAdmin; may be empty
  QuotaHosts* hosts = nullptr;                            // null: no host name has an address
  const std::vector<Instant>* lease_ends = nullptr;       // by shard; null: the users and ACLs are always current
  std::map<std::string, ListenerLogins> listeners = {};   // by name
};

class Services {
 public:
  // Kafka's default is 1,000 sessions a broker.
  static constexpr size_t kFetchSessions = 1000;

  // `brokers` and `executors` are by shard.
  Services(std::vector<broker::Broker> brokers, const std::vector<Executor*>& executors, const RandomNumber& random,
           SecurityServices security = {}, Rows rows = {})
      : brokers_(std::move(brokers)),
        executors_(executors),
        random_(random),
        security_(std::move(security)),
        rows_(std::move(rows)) {
    for (Executor* const executor : executors) scans_.emplace_back(*executor);
    const size_t shards = executors_.size();
    for (size_t i = 0; i < shards; ++i)
      sessions_.push_back(std::make_unique<FetchSessionCache>(session_limits_, random, i, shards));
  }

  broker::Broker& broker(ShardId shard) { return brokers_[shard.value]; }
  ScanQueue& scans(ShardId shard) { return scans_[shard.value]; }
  FetchSessionCache& sessions(ShardId shard) { return *sessions_[shard.value]; }
  // The cache that has the session with this id, or else the one for a new session.
  FetchSessionCache& sessions(ShardId shard, int32_t id) {
    return *sessions_[id > 0 ? static_cast<size_t>(id) % sessions_.size()
                             : session_limits_.CacheForNewSession(shard.value, sessions_.size())];
  }
  // True once a minute at most, over all shards: for log lines that any client can cause.
  bool MayComplain(ShardId shard) {
    const int64_t now = Now(shard).time_since_epoch().count();
    int64_t next = next_complaint_ns_.load();
    const int64_t then = now + std::chrono::nanoseconds(std::chrono::minutes(1)).count();
    return now >= next && next_complaint_ns_.compare_exchange_strong(next, then);
  }
  Instant Now(ShardId shard) const { return executors_[shard.value]->Now(); }
  Executor& executor(ShardId shard) const { return *executors_[shard.value]; }
  uint32_t Random() const { return random_(); }
  const SecurityServices& security() const { return security_; }
  const Rows& rows() const { return rows_; }
  QuotaTracker& quotas() { return quotas_; }
  // On `shard`, for a new connection.
  Result<Admission> Admit(ShardId shard, const std::string& address) {
    const broker::ClusterView& cluster = broker(shard).cluster;
    const metadata::ImagePtr image = cluster.image();
    const auto hosts =
        security_.hosts != nullptr ? security_.hosts->NamesOf(image, address) : std::vector<std::string>();
    return gate_.Admit(*image, cluster.settings(), address, Now(shard), hosts);
  }

 private:
  std::vector<broker::Broker> brokers_;
  const std::vector<Executor*> executors_;
  const RandomNumber random_;
  const SecurityServices security_;
  const Rows rows_;
  std::vector<ScanQueue> scans_;
  QuotaTracker quotas_;
  ConnectionGate gate_;
  std::atomic<int64_t> next_complaint_ns_{INT64_MIN};
  FetchSessionLimits session_limits_{kFetchSessions, brokers_.front().cluster.settings().fetch_session_bytes};
  std::vector<std::unique_ptr<FetchSessionCache>> sessions_;
};

}  // namespace chronik::api
