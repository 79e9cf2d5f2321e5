// SPDX-License-Identifier: Apache-2.0
// A node among others: how a change of the metadata finds the node that leads it, and how every node learns who leads
// what.
#include <algorithm>
#include <atomic>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/wire.h"
#include "kernel/broker/local_broker.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::milliseconds kRetry{100};  // until the metadata group has a leader
constexpr size_t kLeadersPerNotice = 10'000;

// Whether it may be applied twice: nobody misses ids that are not used, and a registration stays as it is. A topic
// would come back if it was deleted in between.
bool MayRepeat(const metadata::Command& command) {
  return std::holds_alternative<metadata::AllocateProducerIds>(command) ||
         std::holds_alternative<metadata::RegisterBroker>(command);
}

Error NoLeader() { return {ErrorCode::kTimedOut, "the metadata group has no leader: too few of its voters are there"}; }

}  // namespace

void LocalBroker::MakeLinks() {
  CHRONIK_CHECK(settings_.by_discovery || std::find(settings_.founders.begin(), settings_.founders.end(),
                                                    settings_.node_id) != settings_.founders.end())
      << "a founder's list has to name it";
  cluster::Links::Options options;
  options.self = settings_.node_id;
  for (const auto& s : shards_) options.shards.push_back(&s->executor);
  options.shard_of = [this](GroupId group) { return shard_of(group).id; };
  options.backlog_bytes_max = settings_.peer_backlog_bytes;
  options.hello.incarnation = life_.incarnation;
  options.hello.generation = life_.generation;
  options.hello.rpc_address = settings_.rpc_address;
  options.hello.software = environment_.software;
  options.on_dropped = [this](cluster::Lane lane, ErrorCode error) { metrics_.OnDropped(lane, error); };
  cluster::LinkEvents& events = *this;
  links_ = std::make_unique<cluster::Links>(std::move(options), events);
  calls_ = std::make_unique<cluster::Calls>(home().executor, *links_);
  calls_->Observe([this](cluster::Method method, Duration took, const std::optional<Error>& error) {
    metrics_.OnCall(method, took, error);
  });
  calls_->Handle(cluster::Method::kProposeMetadata, [this](NodeId, ByteView request, cluster::Calls::Answer answer) {
    if (!metadata_) return answer(Error{ErrorCode::kNotController, "the node is starting or stopping"});
    if (const auto command = metadata::DecodeCommand(request); !command.ok()) return answer(command.error());
    const auto id = metadata_->Propose(Bytes::Copy(request));
    if (!id.ok()) return answer(id.error());
    WireWriter out;
    out.PutVarint(id->index.value);
    out.PutVarint(id->term.value);
    answer(Bytes::Copy(out.bytes()));
  });
  calls_->Handle(cluster::Method::kJoin, [this](NodeId from, ByteView request, cluster::Calls::Answer answer) {
    AnswerJoin(from, request, std::move(answer));
  });
  calls_->Handle(cluster::Method::kTransferLeadership, [this](NodeId, ByteView request, cluster::Calls::Answer answer) {
    OnTransferAsked(request, std::move(answer));
  });
  calls_->Handle(cluster::Method::kDescribeQuorum,
                 [this](NodeId, ByteView, cluster::Calls::Answer answer) { OnQuorumAsked(std::move(answer)); });
  calls_->Handle(cluster::Method::kMetadataEnd,
                 [this](NodeId, ByteView, cluster::Calls::Answer answer) { OnMetadataEndAsked(std::move(answer)); });
  calls_->Handle(cluster::Method::kAskTransaction, [this](NodeId, ByteView request, cluster::Calls::Answer answer) {
    OnTransactionAsked(request, std::move(answer));
  });
  for (const auto method : {cluster::Method::kWriteMarkersV1, cluster::Method::kWriteMarkers}) {
    calls_->Handle(method, [this](NodeId, ByteView request, cluster::Calls::Answer answer) {
      OnMarkersToWrite(request, std::move(answer));
    });
  }
  calls_->Handle(cluster::Topic::kLeaders, [this](NodeId from, ByteView notice) { OnLeadersNotice(from, notice); });
  calls_->Handle(cluster::Topic::kInSync, [this](NodeId, ByteView notice) { OnInSyncNotice(notice); });
  calls_->Handle(cluster::Topic::kRetired, [this](NodeId, ByteView notice) {
    WireReader in(notice);
    const uint64_t generation = in.TakeVarint();
    if (in.done()) OnSelfRetired(generation);
  });
}

// --- leaving

void LocalBroker::HandOver(Duration timeout, Task done) {
  auto left = std::make_shared<std::atomic<size_t>>(shards_.size());
  auto finished = std::make_shared<Task>(std::move(done));
  for (const auto& s : shards_) {
    s->executor.Post([this, &state = *s, timeout, left, finished] {
      const auto one = [left, finished] {
        if (left->fetch_sub(1) == 1) (*finished)();
      };
      HandOverShard(state, state.executor.Now() + (clustered() ? timeout : Duration(0)), one);
    });
  }
}

// Asked again until it is so: a transfer is given up if its target does not make it in time. At its end the
// coordinators stop: a member may wait in one for longer than a stop may take, and is told to look for another.
void LocalBroker::HandOverShard(partition::ShardState& target, Instant deadline, Task done) {
  bool leads = false;
  for (const auto& [group, partition] : target.partitions) leads |= partition->HandOver();
  if (&target == &home() && metadata_) leads |= metadata_->HandOver();
  if (!leads || target.executor.Now() >= deadline) {
    for (const auto& [group, host] : On(target).group_hosts) host->Stop();
    On(target).group_hosts.clear();
    StopTxnHosts(target);
    return done();
  }
  target.executor.Schedule(settings_.tick, [this, &target, deadline, done = std::move(done)]() mutable {
    HandOverShard(target, deadline, std::move(done));
  });
}

// --- the metadata's changes

void LocalBroker::ProposeMetadata(const metadata::Command& command, Duration timeout,
                                  Callback<Result<metadata::Effect>> done) {
  if (!metadata_) return done(Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
  auto proposal = std::make_shared<MetadataProposal>(
      MetadataProposal{next_proposal_++, metadata::EncodeCommand(command), std::move(done), MayRepeat(command)});
  proposals_.insert(proposal);
  proposal->timer = home().executor.Schedule(timeout, [this, proposal] { Finish(proposal, NoLeader()); });
  TryPropose(proposal);
}

void LocalBroker::Finish(const MetadataProposalPtr& proposal, Result<metadata::Effect> effect) {
  const MetadataProposalPtr kept = proposal;  // the argument may be the one in the set
  if (proposals_.erase(kept) == 0) return;    // it timed out before
  home().executor.Cancel(kept->timer);
  home().executor.Cancel(kept->retry);
  auto done = std::exchange(kept->done, nullptr);
  done(std::move(effect));
}

void LocalBroker::TryPropose(const MetadataProposalPtr& proposal) {
  if (!proposals_.contains(proposal)) return;
  if (!metadata_) return Finish(proposal, Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
  const raft::SoftState state = metadata_->soft_state();
  if (state.leader != ReplicaId{} && state.leader != self_) return ProposeElsewhere(proposal, state.leader.node());
  const auto id = metadata_->Propose(proposal->command);
  if (id.ok()) return Await(proposal, *id);
  if (id.error().code != ErrorCode::kNotController) return Finish(proposal, id.error());
  TryLater(proposal);
}

void LocalBroker::ProposeElsewhere(const MetadataProposalPtr& proposal, NodeId leader) {
  calls_->Call(leader, cluster::Method::kProposeMetadata, proposal->command, settings_.join_timeout,
               [this, proposal](const Result<Bytes>& answer) {
                 if (!answer.ok()) {
                   const bool unsent = answer.error().code == ErrorCode::kNotLeader;
                   return unsent ? TryLater(proposal) : OnRefused(proposal, answer.error());
                 }
                 WireReader in(*answer);
                 const LogIndex index(in.TakeVarint());
                 const Term term(in.TakeVarint());
                 if (!in.done()) return Finish(proposal, Error{ErrorCode::kInternal, "an answer that cannot be read"});
                 Await(proposal, {index, term});
               });
}

void LocalBroker::Await(const MetadataProposalPtr& proposal, raft::EntryId id) {
  if (!metadata_) return Finish(proposal, Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
  metadata_->Await(id, [this, proposal](Result<metadata::Effect> effect) {
    effect.ok() ? Finish(proposal, std::move(effect)) : OnRefused(proposal, effect.error());
  });
}

void LocalBroker::OnRefused(const MetadataProposalPtr& proposal, const Error& error) {
  const bool surely_not = error.code == ErrorCode::kNotController;
  const bool unknown = error.code == ErrorCode::kTimedOut;
  surely_not || (unknown && proposal->may_repeat) ? TryLater(proposal) : Finish(proposal, error);
}

void LocalBroker::TryLater(const MetadataProposalPtr& proposal) {
  if (!proposals_.contains(proposal)) return;
  proposal->retry = home().executor.Schedule(kRetry, [this, proposal] { TryPropose(proposal); });
}

void LocalBroker::EndProposals() {
  home().executor.Cancel(std::exchange(join_timer_, 0));
  home().executor.Cancel(std::exchange(drain_timer_, 0));
  home().executor.Cancel(std::exchange(found_timer_, 0));
  home().executor.Cancel(std::exchange(settle_timer_, 0));
  home().executor.Cancel(std::exchange(look_elsewhere_timer_, 0));
  if (entering_) home().executor.Cancel(entering_->timer);
  entering_.reset();
  while (!proposals_.empty())
    Finish(*proposals_.begin(), Error{ErrorCode::kShuttingDown, "the broker is shutting down; the outcome is unknown"});
}

// A snapshot brought the metadata forward by many changes at once.
void LocalBroker::Reconcile(const metadata::MetadataImage& before, const metadata::MetadataImage& image) {
  before.ForEachTopic([&](const metadata::TopicPtr& topic) {
    if (!image.FindTopic(topic->id)) EndPartitions(*topic);
  });
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    const metadata::TopicPtr known = before.FindTopic(topic->id);
    known ? ChangeHoldings(*known, *topic) : OpenPartitions(LocalPartitions(*topic, 0));
  });
  LearnLives(image);
  AlignPartitions(image);
}

// --- the other nodes

// One that this node was not told of, as it joins, or has moved.
void LocalBroker::OnHello(NodeId peer, const cluster::Hello& hello) {
  if (!IsNamed(peer)) unnamed_[peer] = home().executor.Now() + settings_.join_timeout;
  directories_[peer] = hello.incarnation;
  LearnAddress(peer, hello.rpc_address);
}

// Of the brokers there are, and of those that were decommissioned: neither is to be taken for another.
void LocalBroker::LearnLives(const metadata::MetadataImage& image) {
  for (const metadata::Broker& broker : image.Brokers()) OnBroker(broker.id);
  image.ForEachRetired([&](NodeId node, uint32_t generation) {
    if (links_ && image.FindBroker(node) == nullptr) links_->SetPresentLife(node, kNoDirectory, generation);
  });
}

// What the metadata says of a broker, now or anew.
void LocalBroker::OnBroker(NodeId node) {
  const metadata::Broker* broker = metadata_->image()->FindBroker(node);
  if (!links_ || broker == nullptr) return;
  if (node != settings_.node_id) {
    links_->SetPresentLife(node, broker->incarnation, broker->generation);
    return LearnAddress(node, broker->rpc_address);
  }
  if (broker->incarnation == life_.incarnation) return;
  environment_.on_fatal({ErrorCode::kReplacedBroker, "another data directory has taken the place of this one as node " +
                                                         std::to_string(node.value) +
                                                         "; what this one holds is not used any more"});
}

// The lives of some nodes have changed: the leaders see to it that the present ones vote.
void LocalBroker::AlignPartitions(const metadata::MetadataImage& image) {
  image.ForEachTopic([this](const metadata::TopicPtr& topic) { Align(LocalPartitions(*topic, 0)); });
}

void LocalBroker::Align(std::vector<ToOpen> changed) {
  std::map<ShardId, std::vector<ToOpen>> by_shard;
  for (ToOpen& p : changed) by_shard[map_.of(p.ref.group).id].push_back(std::move(p));
  for (auto& [id, partitions] : by_shard) {
    // The way that opening goes, which it must not overtake.
    environment_.control->Post([this, target = &shard(id), partitions = std::move(partitions)]() mutable {
      target->executor.Post([this, target, partitions = std::move(partitions)]() mutable {
        for (ToOpen& p : partitions) {
          partition::Partition* const partition = target->Find(p.ref.group);
          if (partition == nullptr) continue;
          partition->SetMembers(std::move(p.members), p.move);
          partition->SetSettings(p.settings);
        }
      });
    });
  }
}

// --- what the other nodes say

void LocalBroker::OnMessages(ShardId here, std::vector<cluster::GroupMessage> messages) {
  partition::ShardState& target = shard(here);
  for (cluster::GroupMessage& message : messages) {
    if (message.group == kMetaGroup) {
      if (metadata_) metadata_->Receive(std::move(message.message));
    } else if (partition::Partition* partition = target.Find(message.group)) {
      partition->Receive(std::move(message.message));
    }
  }
}

void LocalBroker::OnPeer(NodeId peer, bool up, bool process_gone, const std::string& why) {
  const bool was_up = home().connected.contains(peer);
  for (const auto& s : shards_) {
    const auto note = [&state = *s, peer, up] {
      up ? void(state.connected.insert(peer)) : void(state.connected.erase(peer));
    };
    // At once on this shard: an announcement in a task that is queued already must reach the peer, too.
    s.get() == &home() ? note() : s->executor.Post(note);
  }
  if (up) {
    if (!was_up) CHRONIK_LOG(kInfo) << "node " << peer << " is connected";
    Announce(peer, led_);
    // It may have announced what it leads before this node forgot it.
    calls_->Notify(peer, cluster::Topic::kLeaders, {});
    return;
  }
  CHRONIK_LOG(kInfo) << "node " << peer << (was_up ? " is no longer connected: " : " cannot be reached: ") << why;
  calls_->OnPeerDown(peer);
  ForgetLed(peer);
  if (entering_) entering_->willing.erase(peer);
  home().executor.Post([this, peer] { LookForLost(peer); });
  if (!process_gone) return;  // it may be there and only slow: elections wait for their time-out
  if (metadata_) metadata_->PeerLost(peer);
  for (const auto& s : shards_) {
    s->executor.Post([&state = *s, peer] {
      for (const auto& [group, partition] : state.partitions) partition->PeerLost(peer);
    });
  }
}

// --- who leads what

// As this node sees it.
std::set<NodeId> LocalBroker::Alive() const {
  std::set<NodeId> alive = home().connected;
  alive.insert(settings_.node_id);
  return alive;
}

bool LocalBroker::IsAlive(ShardId here, NodeId node) const {
  return node == settings_.node_id || shard(here).connected.contains(node);
}

void LocalBroker::OnLeader(const model::PartitionRef& partition, model::LeaderInfo leader) {
  if (leader.leader != settings_.node_id) {
    partition::ShardState& here = map_.of(partition.group);
    const auto host = On(here).group_hosts.find(partition.group);
    if (host != On(here).group_hosts.end()) host->second->OnLeadershipLost();
    const auto txn_host = On(here).txn_hosts.find(partition.group);
    if (txn_host != On(here).txn_hosts.end()) txn_host->second->OnLeadershipLost();
  }
  home().executor.Post([this, group = partition.group, leader] {
    if (dropping_.contains(group)) return;  // it was elected before it heard of its end
    SetLeader(group, leader, true);
    if (leader.leader == settings_.node_id) {
      led_[group] = leader.epoch;
      AnnounceSoon(group, leader.epoch);
    } else {
      led_.erase(group);
      announced_.erase(group);
    }
    metrics_.led() = static_cast<int64_t>(led_.size());
  });
}

// What is said of a group may come after its end.
bool LocalBroker::IsDeleted(GroupId group) const { return metadata_ && metadata_->image()->IsDeleted(group); }

// Second-hand news may be older than what this node's own replica knows.
void LocalBroker::SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand) {
  if (IsDeleted(group)) return;
  for (const auto& s : shards_) {
    s->executor.Post([&state = *s, group, leader, first_hand] {
      model::LeaderInfo& known = state.leaders[group];
      if (leader.epoch > known.epoch || (leader.epoch == known.epoch && (first_hand || known.leader == NodeId(0))))
        known = leader;
    });
  }
  SettleTransfers(group, leader);
  // A start does not wait for room on the disk: what is there can be read, and topics can be deleted.
  if ((!clustered() && !started_) || leader.leader == NodeId(0)) return;
  ready_.insert(group);
  GroupSettled(group, {});
}

// By a node that is gone: it may come back without. What it still leads it says again.
void LocalBroker::ForgetLed(NodeId gone) {
  for (const auto& s : shards_) {
    s->executor.Post([&state = *s, gone] {
      for (auto& [group, known] : state.leaders) {
        if (known.leader == gone) known.leader = NodeId(0);
      }
    });
  }
}

void LocalBroker::AnnounceSoon(GroupId group, int32_t epoch) {
  if (!clustered()) return;
  const bool posted = !announced_.empty();
  announced_[group] = epoch;
  if (posted) return;
  home().executor.Post([this] {
    const auto led = std::exchange(announced_, {});
    for (const NodeId peer : home().connected) Announce(peer, led);
  });
}

void LocalBroker::Announce(NodeId to, const std::map<GroupId, int32_t>& led) {
  auto next = led.begin();
  while (next != led.end()) {
    WireWriter out;
    for (size_t i = 0; i < kLeadersPerNotice && next != led.end(); ++i, ++next) {
      out.PutVarint(next->first.value);
      out.PutVarint(static_cast<uint64_t>(next->second));
    }
    calls_->Notify(to, cluster::Topic::kLeaders, out.bytes());
  }
  // A leader reports its ISR just before its leadership, so a peer that connected in between has not heard it.
  for (const auto& [group, epoch] : led) AnnounceInSync(to, group);
}

// An empty one asks what this node leads.
void LocalBroker::OnLeadersNotice(NodeId from, ByteView notice) {
  if (notice.empty()) return Announce(from, led_);
  WireReader in(notice);
  while (in.ok() && in.left() > 0) {
    const GroupId group(in.TakeVarint());
    const uint64_t epoch = in.TakeVarint();
    if (in.ok() && epoch <= INT32_MAX) SetLeader(group, {from, static_cast<int32_t>(epoch)}, false);
  }
}

// --- who is in sync

std::vector<NodeId> LocalBroker::in_sync(ShardId here, GroupId group) const {
  const auto found = shard(here).in_sync.find(group);
  return found == shard(here).in_sync.end() ? std::vector<NodeId>{} : found->second.nodes;
}

void LocalBroker::OnInSync(const model::PartitionRef& partition, int32_t epoch, std::vector<NodeId> in_sync) {
  home().executor.Post([this, group = partition.group, said = partition::InSync{epoch, std::move(in_sync)}]() mutable {
    if (IsDeleted(group)) return;
    home().in_sync[group] = said;  // before it is announced
    SetInSync(group, std::move(said));
    for (const NodeId peer : home().connected) AnnounceInSync(peer, group);
  });
}

void LocalBroker::SetInSync(GroupId group, partition::InSync in_sync) {
  for (const auto& s : shards_) {
    s->executor.Post([&state = *s, group, in_sync] {
      partition::InSync& known = state.in_sync[group];
      if (in_sync.epoch >= known.epoch) known = in_sync;
    });
  }
}

void LocalBroker::AnnounceInSync(NodeId to, GroupId group) {
  const auto known = home().in_sync.find(group);
  if (known == home().in_sync.end() || known->second.epoch < 0) return;
  WireWriter out;
  out.PutVarint(group.value);
  out.PutVarint(static_cast<uint64_t>(known->second.epoch));
  for (const NodeId node : known->second.nodes) out.PutVarint(node.value);
  calls_->Notify(to, cluster::Topic::kInSync, out.bytes());
}

void LocalBroker::OnInSyncNotice(ByteView notice) {
  WireReader in(notice);
  const GroupId group(in.TakeVarint());
  const uint64_t epoch = in.TakeVarint();
  partition::InSync said{static_cast<int32_t>(std::min<uint64_t>(epoch, INT32_MAX)), {}};
  while (in.ok() && in.left() > 0) said.nodes.emplace_back(in.TakeVarint());
  if (in.ok() && !IsDeleted(group)) SetInSync(group, std::move(said));
}

}  // namespace chronik::broker
