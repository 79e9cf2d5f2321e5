// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/metadata_client.h"

#include <format>
#include <utility>

#include "kernel/cluster/rpc.h"
#include "kernel/partition/replica_options.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kProposalRetryInterval{100};
constexpr std::chrono::milliseconds kAppliedPollInterval{20};
constexpr std::chrono::seconds kConfirmCurrentTimeout{3};
constexpr std::chrono::seconds kIdempotentCallTimeout{2};  // the request or its response may be lost with a connection

// Unused producer ids do no harm, and a repeated cluster id or registration of a member changes nothing. A repeated
// CreateTopic or join, in contrast, could bring back a topic or broker that was removed in between.
bool IsIdempotent(const metadata::Command& command) {
  if (const auto* const registration = std::get_if<metadata::RegisterBroker>(&command))
    return registration->generation.has_value();
  return std::holds_alternative<metadata::AllocateProducerIds>(command) ||
         std::holds_alternative<metadata::SetClusterId>(command);
}

Error StoppedBeforeOutcome() {
  return {ErrorCode::kShuttingDown, "the broker is shutting down; the outcome is unknown"};
}

}  // namespace

MetadataClient::MetadataClient(Context& context, const NodeIdentity& identity, ClusterGuard& guard,
                               MetadataEvents& events)
    : context_(context), identity_(identity), guard_(guard), events_(events) {
  context.calls.Handle(
      cluster::Method::kProposeMetadata,
      [this](NodeId, ByteView command, cluster::Calls::Answer answer) { answer(OnForwarded(command)); });
  cluster::Serve<cluster::Empty, cluster::Proposed>(
      context.calls, cluster::Method::kMetadataCommit,
      [this](NodeId, cluster::Empty, auto respond) { ReadCommitted(std::move(respond)); });
}

Status MetadataClient::Open(log::OpenedGroup log) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const model::Settings& settings = context_.settings;
  partition::ShardState& shard = context_.shards.of(kMetaGroup);
  replica::Options options =
      partition::ReplicaOptions(settings, shard, kMetaGroup, settings.clustered() ? &guard_ : nullptr,
                                context_.topic_defaults.entry_bytes_max, context_.environment.random_seed(kMetaGroup));
  options.raft.self = identity_.replica();
  for (const NodeId node : identity_.life().founders) options.voters.emplace_back(node, 0);
  group_ = std::make_unique<MetadataGroup>(
      shard.executor, *context_.environment.store, shard.cache, events_, std::move(options), std::move(log),
      MetadataGroup::CutOffAfter{settings.snapshot_max_log_bytes, settings.snapshot_min_interval_entries},
      settings.highest_cluster_version);
  return group_->Start();
}

void MetadataClient::Close(Task done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  closed_ = true;
  while (!proposals_.empty()) Finish(proposals_.begin()->first, StoppedBeforeOutcome());
  if (!group_) return done();
  auto close_log = [this, done = std::move(done)]() mutable {
    const log::GroupHandle handle = group_->handle();
    group_.reset();
    context_.environment.control->Post([this, handle, done = std::move(done)]() mutable {
      context_.environment.store->CloseGroup(handle);
      context_.executor.Post(std::move(done));
    });
  };
  // The replica calls back from inside itself, so it is destroyed by a task of its own.
  group_->Close([this, close_log = std::move(close_log)]() mutable { context_.executor.Post(std::move(close_log)); });
}

void MetadataClient::Propose(const metadata::Command& command, Duration timeout, EffectCallback done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (group() == nullptr) return done(ShuttingDown());
  if (const Status allowed = metadata::CheckVersion(command, image()->cluster_version()); !allowed.ok())
    return done(allowed.error());
  const uint64_t id = ++last_proposal_;
  Proposal& proposal = proposals_.try_emplace(id, context_.executor).first->second;
  proposal.command = metadata::EncodeCommand(command);
  proposal.idempotent = IsIdempotent(command);
  proposal.done = std::move(done);
  proposal.deadline.Start(timeout, [this, id] {
    Finish(id, Error{ErrorCode::kTimedOut, "the metadata group has no leader: too few of its voters are there"});
  });
  Send(id);
}

// A node that sees its own registration applied has applied every earlier command, too.
void MetadataClient::CatchUp(Callback<Status> done, Duration timeout) {
  if (group() != nullptr && !context_.settings.clustered()) return done({});
  Propose(identity_.registration(), timeout,
          [done = std::move(done)](const Result<metadata::Effect>& effect) mutable { done(StatusOf(effect)); });
}

// This is Raft's ReadIndex, from a follower.
void MetadataClient::ConfirmCurrent(Callback<Status> done) {
  const Instant deadline = context_.executor.Now() + kConfirmCurrentTimeout;
  Callback<Result<cluster::Proposed>> await =
      [this, deadline, done = std::move(done)](const Result<cluster::Proposed>& committed) mutable {
        context_.executor.Post([this, deadline, committed, done = std::move(done)]() mutable {
          committed.ok() ? AwaitApplied(committed->entry.index, deadline, std::move(done)) : done(committed.error());
        });
      };
  const NodeId to = leader();
  if (to == NodeId(0) || to == context_.self()) return ReadCommitted(std::move(await));
  cluster::Call(context_.calls, to, cluster::Method::kMetadataCommit, cluster::Empty{}, kConfirmCurrentTimeout,
                std::move(await));
}

void MetadataClient::ReadCommitted(Callback<Result<cluster::Proposed>> done) {
  if (!leads()) return done(Error{ErrorCode::kNotController, "this node does not lead the cluster's metadata"});
  group_->ReadBarrier([&group = *group_, done = std::move(done)](const Status& proven) mutable {
    proven.ok() ? done(cluster::Proposed{group.replica().applied()}) : done(proven.error());
  });
}

void MetadataClient::AwaitApplied(LogIndex index, Instant deadline, Callback<Status> done) {
  if (group() == nullptr) return done(ShuttingDown());
  if (group_->replica().applied().index >= index) return done({});
  if (context_.executor.Now() >= deadline) return done(Error{ErrorCode::kTimedOut, "this node's metadata is behind"});
  context_.executor.Schedule(kAppliedPollInterval,
                             [this, alive = std::weak_ptr(alive_), index, deadline, done = std::move(done)]() mutable {
                               if (!alive.expired()) AwaitApplied(index, deadline, std::move(done));
                             });
}

void MetadataClient::AlignMembers() {
  context_.executor.Post([this] {
    if (group() != nullptr) group_->AlignMembers();
  });
}

void MetadataClient::Send(uint64_t id) {
  const Bytes& command = proposals_.at(id).command;
  const ReplicaId leader = group_->soft_state().leader;
  if (leader == ReplicaId{} || leader == identity_.replica()) return OnAppended(id, Append(command));
  const Duration timeout = proposals_.at(id).idempotent ? kIdempotentCallTimeout : context_.settings.join_timeout;
  context_.calls.Call(leader.node(), cluster::Method::kProposeMetadata, command, timeout,
                      [this, id](const Result<Bytes>& response) {
                        if (!response.ok()) return OnFailed(id, response.error());
                        const auto proposed = cluster::Decode<cluster::Proposed>(*response);
                        proposed.ok() ? OnAppended(id, proposed->entry) : Finish(id, proposed.error());
                      });
}

// A join may wait for a leader longer than its node keeps that data directory. It must not replace the successor.
Result<raft::EntryId> MetadataClient::Append(Bytes command) {
  const auto decoded = metadata::DecodeCommand(command);
  if (!decoded.ok()) return decoded.error();
  const auto* const join = std::get_if<metadata::RegisterBroker>(&*decoded);
  if (join != nullptr && !join->generation && context_.state().connected.contains(join->node) &&
      guard_.IdentityOf(join->node).incarnation != join->incarnation) {
    return Error{ErrorCode::kReplacedBroker,
                 std::format("node {} is connected with another data directory", join->node.value)};
  }
  return group_->Propose(std::move(command));
}

void MetadataClient::OnAppended(uint64_t id, const Result<raft::EntryId>& entry) {
  if (!proposals_.contains(id)) return;
  if (!entry.ok()) return OnFailed(id, entry.error());
  group_->Await(*entry, [this, id](Result<metadata::Effect> effect) {
    // A node that stops publishes no image, so a client would be told of a change that the node then does not show.
    if (context_.stopping()) return Finish(id, StoppedBeforeOutcome());
    effect.ok() ? Finish(id, std::move(effect)) : OnFailed(id, effect.error());
  });
}

void MetadataClient::OnFailed(uint64_t id, const Error& error) {
  const auto found = proposals_.find(id);
  if (found == proposals_.end()) return;
  const bool not_appended = error.code == ErrorCode::kNotController || error.code == ErrorCode::kNotLeader;
  const bool repeatable = error.code == ErrorCode::kTimedOut && found->second.idempotent;
  if (!not_appended && !repeatable) return Finish(id, error);
  found->second.retry.Start(kProposalRetryInterval, [this, id] { Send(id); });
}

void MetadataClient::Finish(uint64_t id, Result<metadata::Effect> effect) {
  if (auto proposal = proposals_.extract(id)) proposal.mapped().done(std::move(effect));
}

Result<Bytes> MetadataClient::OnForwarded(ByteView command) {
  if (group() == nullptr) return Error{ErrorCode::kNotController, "the node is starting or stopping"};
  const Result<raft::EntryId> entry = Append(Bytes::Copy(command));
  if (!entry.ok()) return entry.error();
  return cluster::Encode(cluster::Proposed{*entry});
}

}  // namespace chronik::controller
