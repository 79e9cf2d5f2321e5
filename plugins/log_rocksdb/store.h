// SPDX-License-Identifier: Apache-2.0
// The log store's calls. Those of a shard only check and queue; one thread commits, and a pool reads.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include <chronik/sdk/worker_pool.h>

#include "reclaimer.h"
#include "round.h"

namespace chronik_log_rocksdb {

class Store {
 public:
  using Group = chronik_log_rocksdb::Group;

  explicit Store(sdk::Host& host) : host_(host), max_inflight_(static_cast<uint64_t>(host.GetInt("max_inflight"))) {}
  void Start(sdk::LogSink sink);
  void Stop(uint64_t timeout_ns);

  chr_log_caps Caps() const;
  std::vector<uint64_t> ListGroups();
  Group& OpenGroup(uint64_t id, uint32_t lane, bool create);
  void CloseGroup(Group& group);
  chr_status DestroyGroup(uint64_t id, sdk::Done& done);
  chr_status Submit(uint32_t lane, std::span<const chr_log_op> ops, size_t& accepted);
  chr_status Bounds(Group& group, chr_log_bounds& out);
  size_t Terms(Group& group, std::span<chr_log_term> out);
  chr_status Read(Group& group, const chr_log_read& what, chr_log_slice& out);
  sdk::Buffer Checkpoint(Group& group);
  chr_log_stats Stats();
  uint64_t Rewritable(Group& group);
  chr_status Rewrite(Group& group, std::span<const chr_log_entry> entries, sdk::Done& done);
  void SetPolicy(Group& group, const chr_log_policy& policy);
  chr_status DiskBytes(Group& group, uint64_t& bytes);

 private:
  static constexpr uint32_t kLanes = 256;

  struct Lane {
    uint64_t bytes = 0;  // in flight
    bool wants_writable = false;
  };

  void CheckRunning() const;
  std::unique_lock<std::mutex> LockRunning();
  void Enqueue(Operation operation);
  void CommitQueue();
  void Publish(Round& round, uint64_t took_ns);
  void Report(Round& round);

  const sdk::Host& host_;
  const uint64_t max_inflight_;
  sdk::LogSink sink_;
  std::shared_ptr<Database> database_;  // shared with Stats, which may overlap Start and Stop
  std::unique_ptr<Reclaimer> reclaimer_;

  std::mutex mutex_;  // never held during I/O or a call of the host
  std::map<uint64_t, Group> groups_;
  std::array<Lane, kLanes> lanes_;
  std::deque<Operation> queue_;
  chr_log_stats stats_{};
  uint64_t live_bytes_ = 0;  // payloads of all groups

  sdk::WorkerPool committer_;
  sdk::WorkerPool readers_;
};

}  // namespace chronik_log_rocksdb
