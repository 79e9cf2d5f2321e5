// SPDX-License-Identifier: Apache-2.0
// The broker of this process: the shards' partitions, the metadata group on shard 0, and the way from one to the other.
//
// With founders in its settings it is one node of a cluster (local_broker_cluster.cc): the metadata group and the
// partitions have several voters, which talk over links(); proposals for the metadata go to the node that leads it. How
// it gets to be one is in local_broker_join.cc.
//
// A committed metadata effect opens or ends partitions: the control thread asks the log store (which may block), the
// partition's shard takes it from there, and shard 0 hears when it is ready.
#pragma once

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/gather.h"
#include "kernel/broker/admin.h"
#include "kernel/broker/broker.h"
#include "kernel/cluster/calls.h"
#include "kernel/cluster/discovery.h"
#include "kernel/cluster/links.h"
#include "kernel/controller/metadata_group.h"
#include "kernel/coordinator/group_host.h"
#include "kernel/coordinator/transaction_scans.h"
#include "kernel/coordinator/txn_host.h"
#include "kernel/log/log_store.h"
#include "kernel/model/life.h"
#include "kernel/partition/log_cleaner.h"
#include "kernel/partition/partition.h"
#include "kernel/partition/produce_operation.h"
#include "kernel/partition/raft_metrics.h"
#include "kernel/partition/shard_state.h"
#include "kernel/partition/transactions.h"
#include "kernel/planner/partition_limits.h"

namespace chronik::broker {

class LocalBroker final : public Broker,
                          public Admin,
                          public partition::TransactionCoordinators,
                          private coordinator::TxnHostServices,
                          public partition::TransactionMarkers,
                          private controller::MetadataEvents,
                          private partition::PartitionEvents,
                          private cluster::LinkEvents {
 public:
  // What it needs from outside. All of it outlives the broker.
  struct Environment {
    std::vector<Executor*> shards;                  // one thread each
    Executor* control;                              // a thread that may block
    log::LogStore* store;                           // attached and started
    UniqueFunction<TopicId()> random_id;            // called on shard 0 only
    UniqueFunction<uint64_t(GroupId)> random_seed;  // called on any shard, one at a time per group
    UniqueFunction<void(const Error&)> on_fatal;    // the node must stop; any thread
    UniqueFunction<void()> on_retired;              // it was decommissioned, and holds nothing; shard 0; may be empty
    host::MetricsRegistry* metrics = nullptr;       // outlives the broker; null: nobody looks
    std::string software;                           // what other nodes call this one in their messages
    model::Life life;                               // as it was remembered last
    UniqueFunction<Status(const model::Life&)> remember;  // durably; control thread. May be empty, for a volatile store
  };

  LocalBroker(model::Settings settings, Environment environment);
  ~LocalBroker() override;

  // Of a node of a cluster, else null. A transport must be attached and started before Start, and stopped before Stop.
  cluster::Links* links() const { return links_.get(); }

  // Before Start, for tests of one side of transactions: who writes the markers of partitions on this broker, and whom
  // they ask. They outlive the broker, which otherwise does both itself.
  void WriteMarkersBy(partition::TransactionMarkers& markers) { markers_ = &markers; }
  void CoordinateTransactionsBy(partition::TransactionCoordinators& coordinators) { coordinators_ = &coordinators; }

  // From any thread, once. Calls back on shard 0 when every partition that the metadata knows is open and serves, or
  // with what prevents it.
  void Start(Callback<Status> done);
  // Shard 0, of a node of a cluster, before Start or later: which nodes there may be, and where.
  void OnDiscovered(const cluster::Discovered& found);
  // From any thread, before Stop: other nodes take over what this one leads, while clients are still served. Calls back
  // on some shard, at the latest after `timeout`; at once if this is no node of a cluster.
  void HandOver(Duration timeout, Task done);
  // From any thread, once, after Start, which may not have called back and then need not any more: closes every
  // partition with a checkpoint. Calls back on the control thread; until then the shards must run.
  void Stop(Task done);

  const model::Settings& settings() const override { return settings_; }
  metadata::ImagePtr image(ShardId here) const override { return shards_[here.value]->image; }
  model::LeaderInfo leader(ShardId here, GroupId group) const override;
  std::vector<NodeId> in_sync(ShardId here, GroupId group) const override;
  bool IsAlive(ShardId here, NodeId node) const override;
  size_t partition_count(ShardId here) const { return shards_[here.value]->partitions.size(); }
  // This broker's replica of a group, null if it has none. For tests; on the thread of the group's shard.
  const replica::Replica* replica(GroupId group) const;

  void Produce(ShardId here, model::ProduceRequest request, Callback<std::vector<model::ProduceOutcome>> done) override;
  void Fetch(ShardId here, model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) override;
  void ListOffsets(ShardId here, std::vector<model::ListOffsetItem> items,
                   Callback<std::vector<model::ListOffsetOutcome>> done) override;
  void OffsetForLeaderEpoch(ShardId here, std::vector<model::EpochQuery> items,
                            Callback<std::vector<model::EpochOutcome>> done) override;
  void DeleteRecords(ShardId here, std::vector<model::DeleteRecordsItem> items,
                     Callback<std::vector<model::DeleteRecordsOutcome>> done) override;
  void CatchUpWithMetadata(ShardId here, Callback<Status> done) override;
  void CreateTopics(ShardId here, std::vector<model::NewTopic> topics, bool validate_only,
                    std::chrono::milliseconds timeout, Callback<std::vector<model::CreateTopicOutcome>> done) override;
  void DeleteTopics(ShardId here, std::vector<TopicId> topics, std::chrono::milliseconds timeout,
                    Callback<std::vector<std::optional<Error>>> done) override;
  void CreatePartitions(ShardId here, std::vector<model::NewPartitions> topics, bool validate_only,
                        std::chrono::milliseconds timeout, Callback<std::vector<std::optional<Error>>> done) override;
  void ChangeTopicConfigs(ShardId here, std::vector<model::TopicConfigChange> changes, bool validate_only,
                          std::chrono::milliseconds timeout, Callback<std::vector<std::optional<Error>>> done) override;
  void ReassignPartitions(ShardId here, std::vector<model::PartitionMove> moves, std::chrono::milliseconds timeout,
                          Callback<std::vector<std::optional<Error>>> done) override;
  void ElectLeaders(ShardId here, std::vector<model::PartitionElection> elections, std::chrono::milliseconds timeout,
                    Callback<std::vector<std::optional<Error>>> done) override;
  void AllocateProducerId(ShardId here, Callback<Result<model::NewProducerId>> done) override;
  void SizesOfReplicas(ShardId here, Callback<std::vector<model::ReplicaSize>> done) override;
  void DescribeMetadataQuorum(ShardId here, Callback<Result<model::QuorumReport>> done) override;
  std::optional<model::PartitionRef> CoordinatorOf(ShardId here, const std::string& group) const override;
  void PrepareGroups(ShardId here, Callback<Status> done) override;
  void ListGroups(ShardId here, groups::ListGroups request, Callback<groups::ListGroupsReply> done) override;
  void AskGroup(ShardId here, const std::string& group, groups::Request request,
                Callback<groups::Response> done) override;
  std::optional<model::PartitionRef> TransactionCoordinatorOf(ShardId here, const std::string& id) const override;
  void PrepareTransactions(ShardId here, Callback<Status> done) override;
  void ListTransactions(ShardId here, txn::ListTransactions request,
                        Callback<txn::ListTransactionsReply> done) override;
  void AskTransactionCoordinator(ShardId here, const std::string& id, txn::Request request,
                                 Callback<txn::Response> done) override;
  void AskTransaction(ShardId here, model::TransactionQuestion question, Callback<Status> done) override;

  void DescribeProducers(ShardId here, std::vector<model::PartitionRef> partitions,
                         Callback<std::vector<model::ProducersOutcome>> done) override;
  void WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                        Callback<std::vector<std::optional<Error>>> done) override;

  void DescribeCluster(Callback<model::ClusterReport> done) override;
  void DescribePartitions(const std::string& topic,
                          Callback<Result<std::vector<model::PartitionReport>>> done) override;
  void TransferLeadership(const std::string& topic, PartitionId partition, NodeId to, std::chrono::milliseconds timeout,
                          Callback<Result<model::LeaderInfo>> done) override;
  void SetBrokerLeaving(NodeId node, bool leaving, std::chrono::milliseconds timeout, Callback<Status> done) override;
  void RecoverPartition(const std::string& topic, PartitionId partition, bool accept_loss,
                        Callback<Result<model::LeaderInfo>> done) override;
  void RecoverMetadata(bool accept_loss, Callback<Result<model::LeaderInfo>> done) override;

 private:
  struct ToOpen {
    model::PartitionRef ref;
    std::string topic;
    metadata::TopicSettings settings;
    ReplicaId self;                   // as a member of the group
    std::vector<ReplicaId> founders;  // none: this replica joins the group
    std::vector<ReplicaId> members;   // who shall vote now
    std::optional<uint32_t> move;     // to them, if one is under way
    uint32_t priority;                // position in the assignment: the first is the preferred leader
  };
  // A node that takes no part yet asks the others. Shard 0.
  struct Entering {
    Instant deadline;
    Instant alone_until;                 // whoever knows of a cluster has connected by then
    std::set<NodeId> asked;              // and not answered yet
    std::set<NodeId> willing;            // they would found a cluster with this one
    std::map<NodeId, std::string> said;  // the last objection of each
    Executor::TimerId timer = 0;
  };
  // Somebody who waits until a set of partitions is ready. Shard 0.
  struct ReadyWait {
    std::set<GroupId> missing;
    Callback<Status> done;
    Executor::TimerId timer = 0;
  };

  // Somebody who waits until a partition that this node led is led by another. Shard 0.
  struct TransferWait {
    GroupId group;
    NodeId to;
    int32_t epoch;  // of this node's leadership
    Callback<Result<model::LeaderInfo>> done;
    Executor::TimerId timer = 0;
  };

  // A command on its way to the log, by whichever node leads it.
  struct MetadataProposal {
    uint64_t number;
    Bytes command;
    Callback<Result<metadata::Effect>> done;  // null once it ran
    bool may_repeat;
    Executor::TimerId timer = 0;
    Executor::TimerId retry = 0;
  };
  using MetadataProposalPtr = std::shared_ptr<MetadataProposal>;
  struct Earlier {  // not by address: a simulated run must be the same every time
    bool operator()(const MetadataProposalPtr& a, const MetadataProposalPtr& b) const { return a->number < b->number; }
  };

  void OnImage(const metadata::ImagePtr& image, const metadata::Effect* effect) override;
  void OnMetadataReady() override;
  void OnMetadataFatal(const Error& error) override { environment_.on_fatal(error); }
  void OnMetadataFailed(const Error& error) override;
  void OnMetadataRefused(const Error& error) override;
  void OnLeader(const model::PartitionRef& partition, model::LeaderInfo leader) override;
  void OnReady(const model::PartitionRef& partition) override;
  void OnInSync(const model::PartitionRef& partition, int32_t epoch, std::vector<NodeId> in_sync) override;
  void OnSettled(const model::PartitionRef& partition, uint32_t move) override;
  void OnMembersInDoubt(const model::PartitionRef& partition, Term led) override;
  void OnMessages(ShardId shard, std::vector<cluster::GroupMessage> messages) override;
  void OnHello(NodeId peer, const cluster::Hello& hello) override;
  void OnFrame(NodeId from, cluster::FrameKind kind, Bytes frame) override { calls_->OnFrame(from, kind, frame); }
  void OnPeer(NodeId peer, bool up, bool process_gone, const std::string& why) override;

  bool clustered() const { return settings_.by_discovery || !settings_.founders.empty(); }
  partition::ShardState& shard_of(GroupId group) const { return group == kMetaGroup ? home() : map_.of(group); }
  partition::ShardState& home() const { return *shards_.front(); }  // of metadata
  partition::ShardState& shard(ShardId id) const { return *shards_[id.value]; }
  template <class Item, class Outcome, class Ask>
  void Scatter(ShardId here, std::vector<Item> items, Callback<std::vector<Outcome>> done, Ask ask);

  // local_broker_join.cc
  void Enter();
  void AskToJoin();
  void OnJoinAnswer(NodeId peer, const Result<Bytes>& answer);
  void FoundIfAllAgree();
  void BeginLife(model::Life life);
  void CampaignToFound(uint32_t attempts);
  void Remember(const model::Life& life);
  void AnswerJoin(NodeId from, ByteView request, cluster::Calls::Answer answer);
  void Join();
  void SayWhoIsMissing();
  void StartFailed(Error error);
  metadata::RegisterBroker SelfRegistration() const;

  // local_broker_cluster.cc
  void MakeLinks();
  void OnBroker(NodeId node);
  void AlignPartitions(const metadata::MetadataImage& image);
  void Align(std::vector<ToOpen> changed);

  // local_broker_discovery.cc
  void LearnFounders(const cluster::Discovered& found);
  std::string WhyNotFounding() const;
  void SetOwnAddress(const std::string& address);
  void LearnAddress(NodeId node, const std::string& address);
  void UseNewestAddress(NodeId node);
  void UseAddress(NodeId node, const std::string& address);
  void LookForLost(NodeId node);
  bool IsNamed(NodeId node) const;
  void LookElsewhere();
  void ForgetUnnamed();

  // local_broker_reassign.cc
  using NumberedMove = std::pair<size_t, metadata::Reassignment>;  // by its place in the request
  Status CheckMove(const model::PartitionMove& move) const;
  void Reassign(const TopicId& topic, std::vector<NumberedMove> moves, std::chrono::milliseconds timeout,
                const std::shared_ptr<Gather<std::optional<Error>>>& gather);
  void Elect(const model::PartitionElection& election, std::chrono::milliseconds timeout,
             Callback<std::optional<Error>> done);

  // local_broker_moves.cc
  void ChangeHoldings(const metadata::Topic& before, const metadata::Topic& topic);
  bool IsKept(const metadata::Topic& before, const metadata::Topic& topic, size_t partition) const;
  bool IsHeld(const metadata::Topic& topic, size_t partition) const;
  void ConfirmMembers();
  bool HasLivingLeader(GroupId group) const;
  void Drain();
  void OnRetired(NodeId node, uint32_t generation);
  void OnSelfRetired(uint64_t generation);
  std::set<NodeId> Alive() const;
  void Reopen(GroupId group);
  void OnDropped(GroupId group);
  bool IsRegistered() const;
  static constexpr uint64_t kNoDirectory = 0;  // may be a node again that was decommissioned, in the life that it had
  void LearnLives(const metadata::MetadataImage& image);
  void ProposeMetadata(const metadata::Command& command, Duration timeout, Callback<Result<metadata::Effect>> done);
  void TryPropose(const MetadataProposalPtr& proposal);
  void ProposeElsewhere(const MetadataProposalPtr& proposal, NodeId leader);
  void Await(const MetadataProposalPtr& proposal, raft::EntryId id);
  void OnRefused(const MetadataProposalPtr& proposal, const Error& error);
  void TryLater(const MetadataProposalPtr& proposal);
  void HandOverShard(partition::ShardState& shard, Instant deadline, Task done);
  void EndProposals();
  void Finish(const MetadataProposalPtr& proposal, Result<metadata::Effect> effect);
  void OnLeadersNotice(NodeId from, ByteView notice);
  void OnInSyncNotice(ByteView notice);
  void AnnounceInSync(NodeId to, GroupId group);
  void SetInSync(GroupId group, partition::InSync in_sync);
  void Announce(NodeId to, const std::map<GroupId, int32_t>& led);
  void AnnounceSoon(GroupId group, int32_t epoch);
  bool IsDeleted(GroupId group) const;
  void SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand);
  void ForgetLed(NodeId gone);
  void Reconcile(const metadata::MetadataImage& before, const metadata::MetadataImage& image);

  Result<log::OpenedGroup> OpenMetadata(bool established, bool fresh);
  // local_broker_admin.cc
  model::ClusterReport ReportCluster() const;
  Result<std::vector<model::PartitionReport>> ReportPartitions(const std::string& topic) const;
  Result<model::QuorumReport> ReportQuorum() const;
  void OnQuorumAsked(cluster::Calls::Answer answer) const;
  void AddLocalReports(std::vector<model::PartitionReport> reports,
                       Callback<Result<std::vector<model::PartitionReport>>> done);
  Result<metadata::Partition> FindPartition(const std::string& topic, PartitionId partition) const;
  Result<GroupId> FindTransferable(const std::string& topic, PartitionId partition, NodeId to) const;
  void TransferHere(GroupId group, NodeId to, Duration timeout, Callback<Result<model::LeaderInfo>> done);
  void TransferElsewhere(GroupId group, NodeId leader, NodeId to, std::chrono::milliseconds timeout,
                         Callback<Result<model::LeaderInfo>> done);
  void OnTransferAsked(ByteView request, cluster::Calls::Answer answer);
  void SettleTransfers(GroupId group, model::LeaderInfo leader);
  void FinishTransfer(std::list<TransferWait>::iterator wait, Result<model::LeaderInfo> outcome);

  // local_broker_recover.cc
  bool IsPresent(NodeId node) const;
  Status MayRecoverMetadata(bool accept_loss) const;
  void OnMetadataEndAsked(cluster::Calls::Answer answer) const;
  Status CheckMetadataEnd(NodeId node, const Result<Bytes>& end) const;
  void AwaitLeading(GroupId group, Callback<Result<model::LeaderInfo>> done);

  // local_broker_groups.cc
  std::optional<model::PartitionRef> CoordinatingPartition(ShardId here, const char* topic,
                                                           const std::string& key) const;
  void PrepareCoordinators(ShardId here, const char* topic, int32_t partitions, std::vector<Callback<Status>>& waiters,
                           Callback<Status> done);
  void CreateCoordinatorsTopic(const char* name, int32_t partitions, std::vector<Callback<Status>>& waiters);
  void ForgetOffsetsOf(const metadata::Topic& topic);
  // `done` once this node has applied all that was committed before the call.
  void CatchUpWithMetadata(Callback<Status> done);
  coordinator::ConfirmMetadata MetadataConfirmerFor(partition::ShardState& target);
  void StopGroupHost(partition::ShardState& target, GroupId group);

  // local_broker_txn.cc
  void AskTransactionHere(ShardId here, model::TransactionQuestion question, Callback<Status> done);
  void OnTransactionAsked(ByteView request, cluster::Calls::Answer answer);
  void NewProducer(ShardId shard_id, Callback<Result<model::NewProducerId>> done) override;
  void StopTxnHosts(partition::ShardState& target);

  // local_broker_markers.cc
  void WriteMarkers(ShardId shard_id, const txn::Markers& markers, int32_t coordinator_epoch,
                    MarkersDone done) override;
  void WriteMarkersAt(NodeId to, ShardId here, std::vector<model::TransactionMarker> markers,
                      Callback<std::vector<std::optional<Error>>> done);
  void CallToWriteMarkers(NodeId to, cluster::Method method, std::vector<model::TransactionMarker> markers,
                          Callback<std::vector<std::optional<Error>>> done);
  void OnMarkersToWrite(ByteView request, cluster::Calls::Answer answer);

  void StartMetadata(log::OpenedGroup opened);
  void RegisterSelf();
  void OpenKnownPartitions();
  void Publish(const metadata::ImagePtr& image);
  void CarryOut(const metadata::Effect& effect);
  metadata::TopicSettings SettingsOf(const metadata::Topic& topic) const;
  static int32_t MinInSync(const metadata::Partition& partition, const metadata::TopicSettings& settings);
  // `before`: only those that are not as they were there.
  std::vector<ToOpen> LocalPartitions(const metadata::Topic& topic, size_t first,
                                      const metadata::Topic* before = nullptr) const;
  void OpenPartitions(std::vector<ToOpen> partitions);
  void OpenOn(partition::ShardState& shard, const ToOpen& partition, log::OpenedGroup opened);
  void OpenFailed(GroupId group, const Error& error);
  void EndPartitions(const metadata::Topic& topic);
  void DropReplica(GroupId group);
  void Destroy(GroupId group, log::GroupHandle open);
  void EndOnceDestroyed();
  void CloseShards(Task done);
  void CloseShard(partition::ShardState& shard, Task done);
  void CloseAll(partition::ShardState& shard, Task done);
  void WaitReady(std::set<GroupId> groups, std::optional<Duration> timeout, Callback<Status> done);
  void GroupSettled(GroupId group, const Status& status);
  void CreateTopic(const model::NewTopic& topic, bool validate_only, std::chrono::milliseconds timeout,
                   Callback<model::CreateTopicOutcome> done);
  void CreatePlanned(const Result<metadata::CreateTopic>& command, bool validate_only,
                     std::chrono::milliseconds timeout, Callback<model::CreateTopicOutcome> done);
  Status CheckMessageBytes(const metadata::ConfigMap& configs) const;
  template <class Item, class Change>
  void ChangeEach(ShardId here, std::vector<Item> items, Callback<std::vector<std::optional<Error>>> done,
                  Change change);
  void AddPartitions(const model::NewPartitions& request, bool validate_only, std::chrono::milliseconds timeout,
                     Callback<std::optional<Error>> done);
  void ChangeConfigs(const model::TopicConfigChange& change, bool validate_only, std::chrono::milliseconds timeout,
                     Callback<std::optional<Error>> done);
  void GiveProducerIds();
  void Tick(partition::ShardState& shard);
  void StartTicking(partition::ShardState& shard);
  void RetainLater(partition::ShardState& shard);
  // The largest log entry that the log store takes and the transport carries.
  size_t EntryBytesMax() const;
  void WarnIfNeverCompacted(const metadata::Topic& topic) const;
  replica::Options ReplicaOptions(GroupId group, ShardId shard, std::vector<ReplicaId> voters, uint32_t priority = 0);

  const model::Settings settings_;
  Environment environment_;
  partition::TransactionMarkers* markers_ = this;  // tests have others
  partition::TransactionCoordinators* coordinators_ = this;
  partition::RaftMetrics metrics_;
  std::vector<std::unique_ptr<partition::ShardState>> shards_;
  struct Coordinators {
    explicit Coordinators(Executor& executor) : transaction_scans(executor) {}
    std::unordered_map<GroupId, std::shared_ptr<coordinator::GroupHost>> group_hosts;
    std::unordered_map<GroupId, std::shared_ptr<coordinator::TxnHost>> txn_hosts;
    coordinator::TransactionScans transaction_scans;
  };
  Coordinators& On(const partition::ShardState& shard) const { return *hosts_[shard.id.value]; }
  std::vector<std::unique_ptr<Coordinators>> hosts_;              // by shard
  std::vector<std::unique_ptr<partition::LogCleaner>> cleaners_;  // one a shard
  partition::ShardMap map_;
  std::unique_ptr<cluster::Links> links_;

  ReplicaId self_;  // set before the first replica is made

  // Shard 0 only from here on.
  model::Life life_;
  std::unique_ptr<Entering> entering_;
  std::map<NodeId, uint64_t> founding_with_;  // incarnations that took part in the founding, until it is done
  std::set<GroupId> finishing_;               // moves whose end is being proposed
  std::map<GroupId, Term> in_doubt_;          // whose leaders here ask whether the metadata is up to date, since when
  bool confirming_ = false;                   // that it is, for those that asked before
  std::set<GroupId> dropping_;                // replicas that are not gone yet
  // Control thread: groups whose data is being deleted, and what Stop still owes once there are none.
  size_t destroying_ = 0;
  Task ended_;
  std::map<GroupId, uint64_t> unopened_;  // replicas that could not be opened, by the failure that counts
  uint64_t opens_ = 0;
  Executor::TimerId drain_timer_ = 0;
  // Where the other nodes may be, the newest word first, and where this one looks for them.
  std::map<NodeId, std::vector<std::string>> known_addresses_;
  std::map<NodeId, std::string> addresses_;
  std::set<NodeId> unsettled_;  // those with news
  Executor::TimerId settle_timer_ = 0;
  Executor::TimerId look_elsewhere_timer_ = 0;
  std::string rpc_address_;                   // of this one
  std::vector<NodeId> founders_;              // none: not known (yet)
  cluster::Discovered found_;                 // the newest report
  std::map<NodeId, uint64_t> directories_;    // incarnations that the others greeted with
  std::map<NodeId, std::string> discovered_;  // where the others are, as discovery was sure last
  // It no longer names them, or they were decommissioned, or nobody ever named them: looked for until then.
  std::map<NodeId, Instant> unnamed_;
  std::unique_ptr<cluster::Calls> calls_;
  std::unique_ptr<controller::MetadataGroup> metadata_;
  std::set<MetadataProposalPtr, Earlier> proposals_;
  uint64_t next_proposal_ = 0;
  planner::ReplicaLimit replica_limit_{settings_.max_partitions_per_node};
  uint64_t groups_planned_ = 0;           // ids up to here: the leaders of topics planned together go round robin, too
  std::map<GroupId, int32_t> led_;        // partitions that this node leads, by epoch
  std::map<GroupId, int32_t> announced_;  // of those: not told to the others yet
  Executor::TimerId join_timer_ = 0;
  Executor::TimerId found_timer_ = 0;
  Callback<Status> started_;
  std::optional<Instant> refused_since_;  // the first entry of the metadata that found no room
  bool serving_ = false;                  // effects are carried out, images published
  bool stopping_ = false;                 // nothing more is opened
  bool retired_ = false;
  std::set<GroupId> ready_;
  std::list<ReadyWait> waits_;
  std::list<TransferWait> transfers_;
  ProducerId next_producer_id_{0};
  ProducerId producer_ids_end_{0};
  bool allocating_producer_ids_ = false;
  std::vector<Callback<Result<model::NewProducerId>>> producer_id_waiters_;
  std::vector<Callback<Status>> offsets_topic_waiters_;
  std::vector<Callback<Status>> transactions_topic_waiters_;
};

}  // namespace chronik::broker
