// SPDX-License-Identifier: Apache-2.0
#include "features/links/exchange.h"

#include <chrono>
#include <format>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/partition/shard_state.h"

namespace chronik::link {
namespace {

constexpr std::chrono::seconds kExchangeTimeout{3};

Error RefusedBy(groups::GroupError error) {
  return {ErrorCode::kCoordinatorNotAvailable,
          std::format("its coordinator responds with error {}", static_cast<int>(error))};
}

// The offsets in which this replica has only committed copies.
CopiedEndResponse CopiedEnd(const partition::ShardState& shard, GroupId group) {
  const partition::Partition* const local = shard.Find(group);
  if (local == nullptr) return {Offset(0)};
  const CopyState state = local->context().state.copy().value_or(CopyState());
  const Offset start = local->context().log_start_offset();
  if (state.cut) return {state.cut->stable, start};
  // With forgets_producers, the copy has skipped offsets, and its log start has yet to follow.
  return {state.sealed || state.forgets_producers ? Offset(0) : local->context().last_stable_offset(), start};
}

}  // namespace

Exchange::Exchange(controller::Context& context, broker::GroupRouter& router, std::function<Reports()> own_reports)
    : context_(context), router_(router), own_reports_(std::move(own_reports)) {
  cluster::Serve<cluster::Empty, ReportsResponse>(
      context.calls, cluster::Method::kFullLinkReports,
      [this](NodeId, cluster::Empty, auto respond) { respond(ReportsResponse{own_reports_()}); });
  cluster::Serve<CopyRequest, CopyResponse>(
      context.calls, cluster::Method::kCopyOffsets,
      [this](NodeId, const CopyRequest& request, auto respond) { CopyHere(request, std::move(respond)); });
  cluster::Serve<CopiedEndRequest, CopiedEndResponse>(
      context.calls, cluster::Method::kCopiedEnd,
      [this](NodeId, CopiedEndRequest request, auto respond) { CopiedEndHere(request.group, std::move(respond)); });
}

// The balancer may have moved the partition away from this node.
void Exchange::FindCopiedEnd(GroupId group, Callback<CopiedEndResponse> done) {
  CopiedEndHere(group, [this, group, done = std::move(done)](CopiedEndResponse here) mutable {
    if (here.end > Offset(0) || !context_.serving()) return done(here);
    const NodeId leader = context_.state().leader(group).leader;
    if (leader == NodeId{} || leader == context_.self()) return done(here);
    cluster::Call<CopiedEndResponse>(context_.calls, leader, cluster::Method::kCopiedEnd, CopiedEndRequest{group},
                                     kExchangeTimeout,
                                     [done = std::move(done)](const Result<CopiedEndResponse>& response) mutable {
                                       done(response.ok() ? *response : CopiedEndResponse{Offset(0)});
                                     });
  });
}

void Exchange::CopiedEndHere(GroupId group, Callback<CopiedEndResponse> done) const {
  const partition::ShardState& shard = context_.shards.of(group);
  CallOn<CopiedEndResponse>(shard.executor, context_.executor, std::move(done),
                            [&shard, group](auto answer) { answer(CopiedEnd(shard, group)); });
}

void Exchange::GatherReports(Callback<Reports> done) {
  auto join = [this, done = std::move(done)](std::vector<Reports> parts) mutable {
    Reports all = own_reports_();
    for (Reports& part : parts) {
      all.copies.merge(part.copies);
      all.remarks.merge(part.remarks);
      all.rounds.merge(part.rounds);
    }
    done(std::move(all));
  };
  const std::vector<NodeId> peers(context_.state().connected.begin(), context_.state().connected.end());
  GatherAll<Reports>(peers.size(), std::move(join), [&](size_t i, Callback<Reports> slot) {
    cluster::Call<ReportsResponse>(context_.calls, peers[i], cluster::Method::kFullLinkReports, cluster::Empty{},
                                   kExchangeTimeout,
                                   [slot = std::move(slot)](Result<ReportsResponse> response) mutable {
                                     slot(response.ok() ? std::move(response->reports) : Reports());
                                   });
  });
}

void Exchange::CopyOffsets(CopyRequest request, Callback<Result<CopyResponse>> done) {
  router_.PrepareGroups([this, request = std::move(request), done = std::move(done)](const Status& prepared) mutable {
    if (!prepared.ok()) return done(prepared.error());
    const auto place = router_.CoordinatorOf(request.group);
    if (!place || !context_.serving() || !context_.state().HasLiveLeader(place->group))
      return done(Error{ErrorCode::kCoordinatorNotAvailable, "it has no coordinator"});
    const NodeId leader = context_.state().leader(place->group).leader;
    if (leader == context_.self()) return CopyHere(request, std::move(done));
    cluster::Call<CopyResponse>(context_.calls, leader, cluster::Method::kCopyOffsets, request, kExchangeTimeout,
                                std::move(done));
  });
}

Status Exchange::CheckCopied(const std::string& topic, const TopicId& id) const {
  const metadata::TopicPtr found = context_.state().image->FindTopic(topic);
  if (found && found->id == id && IsCopied(metadata::TopicLinkOf(found->configs).phase)) return {};
  return Error{ErrorCode::kUnknownTopic, "topic '" + topic + "' is not being copied"};
}

void Exchange::CopyHere(const CopyRequest& request, Callback<Result<CopyResponse>> done) const {
  for (const groups::CopyOffsets::Partition& one : request.partitions) {
    if (const Status copied = CheckCopied(one.topic, one.topic_id); !copied.ok()) return done(copied.error());
  }
  router_.AskGroup(request.group, request, [done = std::move(done)](const groups::Response& response) mutable {
    const auto& reply = std::get<groups::CopyOffsetsReply>(response);
    reply.error == groups::GroupError::kNone ? done(CopyResponse{reply}) : done(RefusedBy(reply.error));
  });
}

}  // namespace chronik::link
