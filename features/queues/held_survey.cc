// SPDX-License-Identifier: Apache-2.0
#include "features/queues/held_survey.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::queues {
namespace {

constexpr std::chrono::seconds kSurveyTimeout{3};
constexpr size_t kBlockersMax = 100;

void KeepLargest(std::vector<HeldResponse::BlockerRow>& blockers) {
  std::ranges::stable_sort(blockers, std::greater(), [](const auto& row) { return row.blocker.waiting; });
  blockers.resize(std::min(blockers.size(), kBlockersMax));
}

Callback<std::vector<HeldResponse>> Joining(Callback<Result<HeldResponse>> done) {
  return [done = std::move(done)](const std::vector<HeldResponse>& parts) mutable {
    HeldResponse all;
    for (const HeldResponse& part : parts) {
      all.rows.insert(all.rows.end(), part.rows.begin(), part.rows.end());
      all.complete &= part.complete && all.rows.size() <= HeldResponse::kRowsMax;
      all.rows.resize(std::min(all.rows.size(), HeldResponse::kRowsMax));
      all.blockers.insert(all.blockers.end(), part.blockers.begin(), part.blockers.end());
    }
    KeepLargest(all.blockers);
    std::ranges::sort(all.rows, {},
                      [](const auto& row) { return std::tie(row.topic, row.partition, row.held.range.first); });
    done(std::move(all));
  };
}

}  // namespace

HeldSurvey::HeldSurvey(Queues& queues, api::ShareSessions& sessions)
    : queues_(queues), context_(queues.context()), sessions_(sessions) {
  cluster::Serve<HeldRequest, HeldResponse>(
      context_.calls, cluster::Method::kHeldRecords,
      [this](NodeId, const HeldRequest& request, auto respond) { AskShards(request.group, std::move(respond)); });
}

void HeldSurvey::Ask(std::string group, Callback<Result<HeldResponse>> done) {
  context_.executor.Post([this, group = std::move(group), done = std::move(done)]() mutable {
    if (!context_.serving()) return done(controller::ShuttingDown());
    AskNodes(group, std::move(done));
  });
}

void HeldSurvey::AskNodes(const std::string& group, Callback<Result<HeldResponse>> done) {
  const auto brokers = context_.state().image->Brokers();
  GatherAll<HeldResponse>(brokers.size(), Joining(std::move(done)), [&](size_t i, Callback<HeldResponse> slot) {
    auto take = [slot = std::move(slot)](Result<HeldResponse> part) mutable {
      slot(part.ok() ? *std::move(part) : HeldResponse{{}, false});
    };
    if (brokers[i].id == context_.self()) return AskShards(group, std::move(take));
    cluster::Call<HeldResponse>(context_.calls, brokers[i].id, cluster::Method::kHeldRecords, HeldRequest{group},
                                kSurveyTimeout, std::move(take));
  });
}

void HeldSurvey::AskShards(const std::string& group, Callback<Result<HeldResponse>> done) {
  GatherAll<HeldResponse>(context_.shards.size(), Joining(std::move(done)), [&](size_t i, Callback<HeldResponse> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [this, &shard, group](auto answer) { answer(ListOn(shard, group)); });
  });
}

HeldResponse HeldSurvey::ListOn(const partition::ShardState& shard, const std::string& group) {
  auto members = sessions_.MembersOf(group);
  HeldResponse response;
  for (const GroupId id : queues_.PartitionsOn(shard.id)) {
    const Queue* const queue = queues_.Find(id, group);
    const partition::Partition* const local = shard.Find(id);
    if (queue == nullptr || local == nullptr) continue;
    for (const share::Blocker& blocker : queue->ListBlockers())
      response.blockers.push_back({local->context().topic, local->context().ref.partition.value, blocker});
    if (response.rows.size() > HeldResponse::kRowsMax) continue;
    for (const share::Held& held : queue->ListHeld())
      response.rows.push_back(
          {local->context().topic, local->context().ref.partition.value, members[held.holder], held});
  }
  return response;
}

}  // namespace chronik::queues
