// SPDX-License-Identifier: Apache-2.0
// Incremental fetch sessions (KIP-227): the broker remembers what a consumer follows, requests name changes only, and
// responses leave out partitions without news. One cache per shard, within the limits of the node; a session's id
// names its cache, so a client keeps it when it reconnects to another shard.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <mutex>
#include "kernel/api/fetch_session_limits.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/fetch.h"

namespace chronik::api {

// A partition as the client names it: by topic name up to version 12, by id from 13 on.
struct FetchKey {
  std::string topic;
  TopicId topic_id;
  int32_t partition = 0;
  friend bool operator==(const FetchKey&, const FetchKey&) = default;
  // The number first: it is the cheapest to compare, and mostly decides.
  friend bool operator<(const FetchKey& a, const FetchKey& b) {
    return std::tie(a.partition, a.topic_id, a.topic) < std::tie(b.partition, b.topic_id, b.topic);
  }
};

struct FetchedPartition {
  protocol::FetchRequest::FetchPartition request;
  uint64_t turn = 0;  // partitions are read in ascending order of it
  // As last sent; a change is news.
  int64_t high_watermark = -1;
  int64_t log_start_offset = -1;
};

struct FetchSession {
  int32_t id = 0;  // 0: none, a full request on its own
  int32_t next_epoch = 1;
  bool by_id = false;  // topics are named by id; a session cannot change that (error 106)
  Instant last_used{};
  std::map<FetchKey, FetchedPartition> partitions;
  size_t counted = 0;  // of them, in the node's sum
  uint64_t last_turn = 0;

  // New partitions come last, in the order of the request; so does one that had data, or it might use up the limits of
  // every response and the others would starve (KIP-227).
  void MoveToEnd(FetchedPartition& partition) { partition.turn = ++last_turn; }
  std::vector<std::pair<FetchKey, protocol::FetchRequest::FetchPartition>> InTurn() const;
};
using FetchSessionPtr = std::shared_ptr<FetchSession>;
using RandomNumber = std::function<uint32_t()>;  // called on any shard

class FetchSessionCache {
 public:
  // By its id alone any client can use a session, or end it.
  FetchSessionCache(FetchSessionLimits& limits, RandomNumber random, uint32_t number = 0, uint32_t caches = 1)
      : limits_(limits), random_(std::move(random)), number_(number), caches_(caches) {}

  // Guards the cache and its sessions.
  std::mutex& mutex() { return mutex_; }

  struct Begun {
    protocol::KafkaError error = protocol::KafkaError::kNone;
    FetchSessionPtr session;   // what to fetch; id 0 if it is not kept
    bool incremental = false;  // only news go into the response
  };
  // Takes in what the request says of its session. 70: no such session; 71: wrong epoch; 106: ids and names mixed;
  // 42: more than any client needs, which would cost far more memory than it took to ask.
  Begun Begin(const protocol::FetchRequest& request, bool by_id, Instant now);

  size_t size() const { return sessions_.size(); }

 private:
  using Sessions = std::map<int32_t, FetchSessionPtr>;

  static constexpr Duration kIdleBeforeEviction = std::chrono::minutes(2);
  static constexpr size_t kPartitionsPerRequest = 100000;

  static bool IsTooMuch(const protocol::FetchRequest& request);
  int32_t NewId() const;
  bool MakeRoom(FetchSession& session, Instant now);
  bool TryAdmit(FetchSession& session);
  bool TryCount(FetchSession& session);
  void Drop(Sessions::iterator session);

  FetchSessionLimits& limits_;
  const RandomNumber random_;
  const uint32_t number_;  // its ids modulo caches_
  const uint32_t caches_;
  std::mutex mutex_;
  Sessions sessions_;
};

}  // namespace chronik::api
