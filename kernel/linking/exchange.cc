// SPDX-License-Identifier: Apache-2.0
#include "kernel/linking/exchange.h"

#include <chrono>
#include <vector>

#include "kernel/base/gather.h"

namespace chronik::linking {
namespace {

constexpr std::chrono::seconds kExchangeTimeout{3};

}  // namespace

Exchange::Exchange(controller::Context& context, Coordinators coordinators, std::function<link::Reports()> own_reports)
    : context_(context), coordinators_(std::move(coordinators)), own_reports_(std::move(own_reports)) {
  cluster::Serve<cluster::Empty, ReportsResponse>(
      context.calls, cluster::Method::kLinkReports,
      [this](NodeId, cluster::Empty, auto respond) { respond(ReportsResponse{own_reports_()}); });
  cluster::Serve<OffsetsRequest, cluster::Empty>(
      context.calls, cluster::Method::kLinkOffsets,
      [this](NodeId, const OffsetsRequest& request, auto respond) { CommitHere(request, std::move(respond)); });
}

void Exchange::GatherReports(Callback<link::Reports> done) {
  auto join = [this, done = std::move(done)](std::vector<link::Reports> parts) mutable {
    link::Reports all = own_reports_();
    for (link::Reports& part : parts) {
      all.copies.merge(part.copies);
      all.remarks.merge(part.remarks);
    }
    done(std::move(all));
  };
  const std::vector<NodeId> peers(context_.state().connected.begin(), context_.state().connected.end());
  GatherAll<link::Reports>(peers.size(), std::move(join), [&](size_t i, Callback<link::Reports> slot) {
    cluster::Call<ReportsResponse>(context_.calls, peers[i], cluster::Method::kLinkReports, cluster::Empty{},
                                   kExchangeTimeout,
                                   [slot = std::move(slot)](Result<ReportsResponse> response) mutable {
                                     slot(response.ok() ? std::move(response->reports) : link::Reports());
                                   });
  });
}

void Exchange::CommitOffsets(OffsetsRequest request, Callback<Status> done) {
  coordinators_.prepare([this, request = std::move(request), done = std::move(done)](const Status& prepared) mutable {
    if (!prepared.ok()) return done(prepared);
    const auto place = coordinators_.locate(request.group);
    if (!place || !context_.serving() || !context_.state().HasLiveLeader(place->group))
      return done(Error{ErrorCode::kCoordinatorNotAvailable, "it has no coordinator"});
    auto take = [done = std::move(done)](const Result<cluster::Empty>& outcome) mutable { done(StatusOf(outcome)); };
    const NodeId leader = context_.state().leader(place->group).leader;
    if (leader == context_.self()) return CommitHere(request, std::move(take));
    cluster::Call<cluster::Empty>(context_.calls, leader, cluster::Method::kLinkOffsets, request, kExchangeTimeout,
                                  std::move(take));
  });
}

// The source's leader epochs mean nothing here, so the offsets have none.
void Exchange::CommitHere(const OffsetsRequest& request, Callback<Result<cluster::Empty>> done) const {
  groups::OffsetCommit commit;
  commit.group = request.group;
  for (const auto& [name, committed] : request.offsets) {
    const metadata::TopicPtr topic = context_.state().image->FindTopic(name.first);
    if (!topic || !IsCopied(metadata::TopicLinkOf(topic->configs).phase))
      return done(Error{ErrorCode::kUnknownTopic, "topic '" + name.first + "' is not being copied"});
    if (commit.topics.empty() || commit.topics.back().id != topic->id)
      commit.topics.push_back({topic->name, {}, topic->id});
    commit.topics.back().partitions.push_back({name.second, committed.offset.value, -1, committed.metadata});
  }
  coordinators_.commit(commit, [done = std::move(done)](const groups::Response& response) mutable {
    for (const groups::PartitionResult& one : std::get<groups::OffsetCommitReply>(response).partitions) {
      if (one.error != groups::GroupError::kNone && one.error != groups::GroupError::kUnknownMemberId)
        return done(Error{ErrorCode::kCoordinatorNotAvailable,
                          "its coordinator responds with error " + std::to_string(static_cast<int>(one.error))});
    }
    done(cluster::Empty{});
  });
}

}  // namespace chronik::linking
