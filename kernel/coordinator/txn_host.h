// SPDX-License-Identifier: Apache-2.0
// The driver of a transaction coordinator (kernel/txn/coordinator.h): one for each replica of a partition of
// `__transaction_state`. While the replica leads, it replays the partition, serves requests, appends what the
// coordinator decides, releases answers once that is committed, and has markers written until all are; otherwise it
// refuses.
//
// Shard thread only. Callbacks may run inside the calls.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/clock.h"
#include "kernel/coordinator/append_queue.h"
#include "kernel/coordinator/coordinator_log.h"
#include "kernel/coordinator/deferred_writes.h"
#include "kernel/coordinator/log_renewal.h"
#include "kernel/model/topic_requests.h"
#include "kernel/partition/partition.h"
#include "kernel/txn/coordinator.h"

namespace chronik::coordinator {

inline constexpr const char* kTransactionsTopic = "__transaction_state";

// What a host asks of its broker.
class TxnHostServices {
 public:
  virtual ~TxnHostServices() = default;
  struct MarkersWritten {
    std::set<txn::PartitionName> written;
    std::set<txn::PartitionName> unknown;  // no such partition in the metadata as it is known here
  };
  using MarkersDone = Callback<MarkersWritten>;
  // Calls back on the host's shard, never inside the call.
  virtual void WriteMarkers(ShardId shard, const txn::Markers& markers, int32_t coordinator_epoch,
                            MarkersDone done) = 0;
  virtual void NewProducer(ShardId shard, Callback<Result<model::NewProducerId>> done) = 0;
  // Calls back on the host's shard, which knows then all metadata that was committed before.
  virtual void CatchUpWithMetadata(ShardId shard, Callback<Status> done) = 0;
};

class TxnHost final : public std::enable_shared_from_this<TxnHost> {
 public:
  // `services` and `partition` outlive the host's Stop.
  TxnHost(ShardId shard, Executor& executor, TxnHostServices& services, partition::Partition& partition,
          txn::Options options)
      : shard_(shard),
        executor_(executor),
        services_(services),
        partition_(&partition),
        options_(options),
        deferred_(executor, partition) {}

  // The partition's replica leads, and all that was committed before is known.
  void OnReady();
  void OnLeadershipLost();
  // Before the partition closes.
  void Stop();

  // `done` runs once.
  void Ask(txn::Request request, Callback<txn::Response> done);

 private:
  enum class State : uint8_t { kIdle, kLoading, kServing, kUnreadable };

  void Load(bool again);  // CoordinatorLog::Start
  void OnLoaded(const Status& loaded);
  void Serve(const txn::Request& request, Callback<txn::Response> done);
  template <class RequestType>
  bool WaitsForProducer(const RequestType& request, Callback<txn::Response>& done);
  void Step(uint64_t token, const txn::Request& request);
  void CarryOut(txn::Output output);
  void Append(const txn::Append& append);
  void RenewLog();
  void OnAppended(uint64_t sequence, const std::optional<Error>& error);
  void Release();
  void Answer(uint64_t token, txn::Response response);
  // confirmed: a partition that is not known was deleted; the metadata is not behind.
  void WriteMarkers(txn::Markers markers, bool confirmed);
  void OnMarkers(txn::Markers markers, bool confirmed, TxnHostServices::MarkersWritten outcome);
  void Fail(txn::TxnError error, State next);
  void SetTimer();
  void CancelTimer();
  txn::Now Now() const { return {executor_.Now(), executor_.WallNow()}; }

  const ShardId shard_;
  Executor& executor_;
  TxnHostServices& services_;
  partition::Partition* partition_;  // null once stopped
  const txn::Options options_;

  State state_ = State::kIdle;
  uint64_t life_ = 0;  // of the coordinator: answers to an earlier one are stale
  int32_t epoch_ = 0;  // of the leadership that it serves in
  std::shared_ptr<CoordinatorLog> loading_;
  std::unique_ptr<txn::Coordinator> coordinator_;

  uint64_t last_token_ = 0;
  std::unordered_map<uint64_t, Callback<txn::Response>> asked_;  // by token
  std::multimap<uint64_t, txn::Reply> held_;                     // by the append that they wait for, as are the next
  std::multimap<uint64_t, txn::Markers> held_markers_;
  uint64_t committed_ = 0;  // the last append that is
  AppendQueue appends_;
  DeferredWrites deferred_;
  LogRenewal renewal_;
  Executor::TimerId timer_ = 0;
  std::optional<Instant> timer_due_;
};

}  // namespace chronik::coordinator
