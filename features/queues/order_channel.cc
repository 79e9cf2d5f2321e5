// SPDX-License-Identifier: Apache-2.0
#include "features/queues/order_channel.h"

#include <algorithm>
#include <format>
#include <map>
#include <memory>

#include "features/queues/pure/backlogs.h"
#include "features/queues/queues.h"
#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::queues {
namespace {

using share::ProgressTable;

Error TooManyGroups() {
  return {ErrorCode::kPolicyViolation,
          std::format("a partition serves at most {} share groups", share::kGroupsPerPartitionMax)};
}

void CommitStart(partition::Partition& partition, const std::string& group, uint64_t epoch,
                 const share::Progress& progress, Callback<Status> done) {
  CommitShareEntry(partition, ProgressTable::StartEntry(group, epoch, progress), std::move(done));
}

// The log may have lost its tail since the start offset was saved. Records of later epochs are then new to the group,
// whatever their offsets.
Offset SurvivingStart(partition::Partition& partition, const share::Order& order) {
  if (order.leader_epoch < 0) return order.start <= partition.replica().high_watermark() ? order.start : Offset(0);
  const model::EpochOutcome saved =
      partition.reader().OffsetForLeaderEpoch({partition.context().ref, -1, order.leader_epoch});
  return std::clamp(saved.end.end_offset, Offset(0), order.start);
}

int64_t FirstTimestamp(const metadata::ShareSettings& settings, WallTime now) {
  if (!settings.start_age) return model::kLatestTimestamp;
  return *settings.start_age < now.time_since_epoch() ? (now.time_since_epoch() - *settings.start_age).count()
                                                      : model::kEarliestTimestamp;
}

}  // namespace

OrderChannel::OrderChannel(Queues& queues) : queues_(queues) {
  cluster::Serve<OrdersRequest, OrdersResponse>(
      queues.context().calls, cluster::Method::kSyncShares,
      [this](NodeId, const OrdersRequest& request, auto respond) { Receive(request, std::move(respond)); });
}

void OrderChannel::Send(ShardId here, OrdersRequest request, Duration patience,
                        Callback<std::vector<share::Report>> done) {
  CallOn(queues_.context().executor, queues_.context().shards.at(here).executor, std::move(done),
         [this, request = std::move(request), patience](auto answer) {
           SendToLeaders(request, patience, std::move(answer));
         });
}

void OrderChannel::SendToLeaders(const OrdersRequest& request, Duration patience,
                                 Callback<std::vector<share::Report>> done) {
  const controller::Context& context = queues_.context();
  std::vector<share::Report> reports(request.orders.size(),
                                     {Error{ErrorCode::kLeaderNotAvailable, "no leader answers"}});
  std::map<NodeId, std::vector<size_t>> by_leader;
  for (size_t i = 0; i < request.orders.size() && context.serving(); ++i) {
    const GroupId partition = request.orders[i].first;
    if (context.state().HasLiveLeader(partition)) by_leader[context.state().leader(partition).leader].push_back(i);
  }
  if (by_leader.empty()) return done(std::move(reports));

  auto join = [by_leader, reports = std::move(reports),
               done = std::move(done)](const std::vector<OrdersResponse>& responses) mutable {
    auto response = responses.begin();
    for (const auto& [leader, indexes] : by_leader) {
      for (size_t i = 0; i < std::min(indexes.size(), response->reports.size()); ++i) {
        reports[indexes[i]] = response->reports[i];
        reports[indexes[i]].leader = leader;
      }
      ++response;
    }
    done(std::move(reports));
  };
  const auto gather = std::make_shared<Gather<OrdersResponse>>(by_leader.size(), std::move(join));
  gather->SetDeadline(context.executor, patience);
  const int64_t timestamp =
      FirstTimestamp(metadata::ShareSettingsOf(*context.state().image, context.settings.static_configs, request.group),
                     context.executor.WallNow());
  size_t next = 0;
  for (const auto& [leader, indexes] : by_leader) {
    OrdersRequest part{request.group, {}};
    for (const size_t i : indexes) part.orders.emplace_back(request.orders[i]).second.timestamp = timestamp;
    const auto take = [gather, slot = next++](const Result<OrdersResponse>& response) {
      gather->Put(slot, response.ok() ? *response : OrdersResponse());
    };
    leader == context.self()
        ? Receive(part, take)
        : cluster::Call<OrdersResponse>(context.calls, leader, cluster::Method::kSyncShares, part, patience, take);
  }
}

void OrderChannel::Receive(const OrdersRequest& request, Callback<Result<OrdersResponse>> done) {
  auto respond = [done = std::move(done)](std::vector<share::Report> reports) mutable {
    done(OrdersResponse{std::move(reports)});
  };
  GatherAll<share::Report>(request.orders.size(), std::move(respond), [&](size_t i, Callback<share::Report> slot) {
    const GroupId partition = request.orders[i].first;
    Executor& shard = queues_.context().shards.of(partition).executor;
    CallOn(shard, queues_.context().executor, std::move(slot),
           [this, &shard, partition, group = request.group, order = request.orders[i].second](auto answer) {
             auto report = [=, this, answer = std::move(answer)](const Status& status) mutable {
               queues_.DropIfStale(partition, group);
               answer(status.ok() && order.kind != share::Order::Kind::kDelete ? ReportOn(partition, group)
                                                                               : share::Report{ErrorOf(status)});
             };
             CarryOut(partition, group, order, AnswerOn<Status>(shard, std::move(report)));
           });
  });
}

void OrderChannel::CarryOut(GroupId partition, const std::string& group, const share::Order& order,
                            Callback<Status> done) {
  using enum share::Order::Kind;
  const partition::ShardState& shard = queues_.context().shards.of(partition);
  partition::Partition* const local = shard.Find(partition);
  if (const Status leads = CheckLeads(local); !leads.ok()) return done(leads);
  if (order.kind == kDelete)
    return CommitShareEntry(*local, ProgressTable::DeleteEntry(group, order.epoch), std::move(done));

  const ProgressTable& table = local->context().state.shares();
  const ProgressTable::Row* const row = table.Find(group);
  if (row != nullptr && row->epoch >= order.epoch) return done({});
  if (row == nullptr && table.size() >= share::kGroupsPerPartitionMax) return done(TooManyGroups());
  const bool resumes = row != nullptr && order.kind == kJoin;
  if (!resumes && order.start < Offset(0))
    return StartAt(partition, group, order.epoch, order.timestamp, std::move(done));
  const share::Progress progress =
      resumes ? row->progress() : share::Progress{order.kind == kKeep ? SurvivingStart(*local, order) : order.start};
  CommitStart(*local, group, order.epoch, progress, std::move(done));
}

// Without such a record, the group starts at the end. The last stable offset keeps open transactions whole.
void OrderChannel::StartAt(GroupId partition, const std::string& group, uint64_t epoch, int64_t timestamp,
                           Callback<Status> done) {
  const partition::ShardState& shard = queues_.context().shards.of(partition);
  partition::Partition& local = *shard.Find(partition);
  auto start = [=, &shard, end = local.context().last_stable_offset(),
                done = std::move(done)](const model::ListOffsetOutcome& found) mutable {
    const Status usable = found.error ? *found.error : CheckLeads(shard.Find(partition));
    if (!usable.ok()) return done(usable);
    CommitStart(*shard.Find(partition), group, epoch, {found.offset < Offset(0) ? end : found.offset}, std::move(done));
  };
  local.reader().ListOffset({local.context().ref, timestamp, -1, true},
                            AnswerOn<model::ListOffsetOutcome>(shard.executor, std::move(start)));
}

share::Report OrderChannel::ReportOn(GroupId partition, const std::string& group) {
  partition::Partition* const local = queues_.context().shards.of(partition).Find(partition);
  if (const Status leads = CheckLeads(local); !leads.ok()) return {leads.error()};
  const ProgressTable::Row* const row = local->context().state.shares().Find(group);
  if (row == nullptr) return {TooManyGroups()};
  const Offset log_start = local->context().log_start_offset();
  // The stored progress of a group without workers does not know of deleted records.
  share::Delivery stored(row->progress());
  stored.OnLogStart(log_start);
  share::Backlogs backlogs(row->progress().backlogs);
  backlogs.OnLogStart(log_start);
  share::Progress progress = stored.progress();
  backlogs.AddTo(progress);
  const Queue* const queue = queues_.Find(partition, group);
  return {.start = std::max(progress.start, log_start),
          .leader_epoch = local->replicas().leader().epoch,
          .lag = progress.Lag(log_start, local->replica().high_watermark()),
          .locks = queue != nullptr ? queue->locks() : 0,
          .redelivered = progress.redelivered,
          .given_up = progress.given_up,
          .exhausted = queue != nullptr && !queue->HasOffer()};
}

}  // namespace chronik::queues
