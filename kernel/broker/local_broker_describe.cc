// SPDX-License-Identifier: Apache-2.0
// What admin clients ask about this broker's disk and about the quorum of the metadata.
#include <algorithm>
#include <memory>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/broker/local_broker.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kAnswerWithin{5};

// Varints: leader, epoch, commit index, count of members; of each its node, match index, whether it votes, and 0 or 1
// more than the milliseconds at which it was heard of.
Bytes Encode(const model::QuorumReport& report) {
  WireWriter out;
  out.PutVarint(report.leader.leader.value);
  out.PutVarint(static_cast<uint64_t>(report.leader.epoch));
  out.PutVarint(report.commit_index.value);
  out.PutVarint(report.members.size());
  for (const model::QuorumMember& member : report.members) {
    out.PutVarint(member.node.value);
    out.PutVarint(member.match.value);
    out.PutVarint(member.votes ? 1 : 0);
    out.PutVarint(static_cast<uint64_t>(member.caught_up_ms + 1));
  }
  return Bytes::Copy(out.bytes());
}

Result<model::QuorumReport> DecodeQuorum(ByteView bytes) {
  constexpr uint64_t kMembersMax = 10000;
  WireReader in(bytes);
  model::QuorumReport report;
  report.leader.leader = NodeId(in.TakeVarint());
  report.leader.epoch = static_cast<int32_t>(in.TakeVarint());
  report.commit_index = LogIndex(in.TakeVarint());
  const uint64_t count = in.TakeVarint();
  for (uint64_t i = 0; i < std::min(count, kMembersMax) && in.ok(); ++i) {
    model::QuorumMember& member = report.members.emplace_back();
    member.node = NodeId(in.TakeVarint());
    member.match = LogIndex(in.TakeVarint());
    member.votes = in.TakeVarint() != 0;
    member.caught_up_ms = static_cast<int64_t>(in.TakeVarint()) - 1;
  }
  if (!in.done()) return Error{ErrorCode::kInternal, "an answer that cannot be read"};
  return report;
}

}  // namespace

void LocalBroker::SizesOfReplicas(ShardId here, Callback<std::vector<model::ReplicaSize>> done) {
  using Sizes = std::vector<model::ReplicaSize>;
  auto all =
      std::make_shared<Gather<Sizes>>(shards_.size(), [done = std::move(done)](std::vector<Sizes> parts) mutable {
        Sizes sizes;
        for (Sizes& part : parts) std::move(part.begin(), part.end(), std::back_inserter(sizes));
        done(std::move(sizes));
      });
  Executor& asking = shard(here).executor;
  for (size_t i = 0; i < shards_.size(); ++i) {
    shards_[i]->executor.Post([&state = *shards_[i], &asking, all, i] {
      Sizes sizes;
      for (const auto& [group, partition] : state.partitions)
        sizes.push_back({partition->topic(), partition->ref().partition, partition->replica().log_bytes()});
      asking.Post([all, i, sizes = std::move(sizes)]() mutable { all->Put(i, std::move(sizes)); });
    });
  }
}

void LocalBroker::DescribeMetadataQuorum(ShardId here, Callback<Result<model::QuorumReport>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  home().executor.Post([this, answer = std::move(answer)]() mutable {
    const NodeId leader = metadata_ ? metadata_->soft_state().leader.node() : NodeId(0);
    if (leader == NodeId(0) || leader == settings_.node_id) return answer(ReportQuorum());
    calls_->Call(leader, cluster::Method::kDescribeQuorum, {}, kAnswerWithin,
                 [answer = std::move(answer)](const Result<Bytes>& encoded) mutable {
                   answer(encoded.ok() ? DecodeQuorum(*encoded) : Result<model::QuorumReport>(encoded.error()));
                 });
  });
}

void LocalBroker::OnQuorumAsked(cluster::Calls::Answer answer) const {
  const Result<model::QuorumReport> report = ReportQuorum();
  answer(report.ok() ? Result<Bytes>(Encode(*report)) : Result<Bytes>(report.error()));
}

Result<model::QuorumReport> LocalBroker::ReportQuorum() const {
  if (!metadata_ || !metadata_->is_ready())
    return Error{ErrorCode::kNotController, "this node does not lead the cluster's metadata"};
  const raft::RaftGroup& raft = *metadata_->replica().raft();
  const int64_t now = home().executor.WallNow().time_since_epoch().count();
  model::QuorumReport report;
  report.leader = {settings_.node_id, static_cast<int32_t>(metadata_->soft_state().term.value)};
  report.commit_index = raft.commit_index();
  report.members.push_back({settings_.node_id, raft.last_index(), true, now});
  for (const raft::PeerStatus& peer : raft.peers())
    report.members.push_back({peer.peer.node(), peer.match, !peer.learner, peer.recently_active ? now : -1});
  std::ranges::sort(report.members, {}, &model::QuorumMember::node);
  return report;
}

}  // namespace chronik::broker
