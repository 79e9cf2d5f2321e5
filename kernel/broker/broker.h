// SPDX-License-Identifier: Apache-2.0
// What a Kafka API handler can ask of this broker: the use cases, free of wire formats and sockets.
//
// Threads: every call names the shard it is made on and must run on that shard's thread; its callback runs later on the
// same thread, exactly once, never from inside the call. Work for a partition of another shard is posted there and
// back. Outcomes come in the order of the request's elements.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/groups/request.h"
#include "kernel/metadata/image.h"
#include "kernel/model/data_requests.h"
#include "kernel/model/reports.h"
#include "kernel/model/settings.h"
#include "kernel/model/topic_requests.h"
#include "kernel/txn/request.h"

namespace chronik::broker {

class Broker {
 public:
  virtual ~Broker() = default;

  virtual const model::Settings& settings() const = 0;
  // The committed metadata as this shard knows it now. Never null once the broker serves clients.
  virtual std::shared_ptr<const metadata::MetadataImage> image(ShardId here) const = 0;
  virtual model::LeaderInfo leader(ShardId here, GroupId group) const = 0;
  // Who is in sync with the group's leader, itself included, as it said last; empty: not known here.
  virtual std::vector<NodeId> in_sync(ShardId here, GroupId group) const = 0;
  // This node, and every other one that it is connected to.
  virtual bool IsAlive(ShardId here, NodeId node) const = 0;

  // A partition with too much uncommitted data makes the request wait, in arrival order; its timeout starts after that.
  // acks = kNone: like kLeader, so that memory stays accounted for, but without a timeout. The outcome is not sent.
  virtual void Produce(ShardId here, model::ProduceRequest request,
                       Callback<std::vector<model::ProduceOutcome>> done) = 0;
  // Waits until min_bytes are there, no more fits into max_bytes, an item has an error or diverges, or max_wait passed.
  // The limits are used up in the order of the items; the first batch found is given even if it is larger than they
  // are (KIP-74).
  virtual void Fetch(ShardId here, model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) = 0;
  virtual void ListOffsets(ShardId here, std::vector<model::ListOffsetItem> items,
                           Callback<std::vector<model::ListOffsetOutcome>> done) = 0;
  virtual void OffsetForLeaderEpoch(ShardId here, std::vector<model::EpochQuery> items,
                                    Callback<std::vector<model::EpochOutcome>> done) = 0;

  // What lies before an offset is gone for readers once this is answered; a majority remembers that.
  virtual void DeleteRecords(ShardId here, std::vector<model::DeleteRecordsItem> items,
                             Callback<std::vector<model::DeleteRecordsOutcome>> done) = 0;

  virtual void DescribeProducers(ShardId here, std::vector<model::PartitionRef> partitions,
                                 Callback<std::vector<model::ProducersOutcome>> done) = 0;

  // Calls back once this shard's image has all that was decided before, through whichever node.
  virtual void CatchUpWithMetadata(ShardId here, Callback<Status> done) = 0;
  // Answered once the topics' partitions accept produce requests, or with kTimedOut.
  virtual void CreateTopics(ShardId here, std::vector<model::NewTopic> topics, bool validate_only,
                            std::chrono::milliseconds timeout,
                            Callback<std::vector<model::CreateTopicOutcome>> done) = 0;
  virtual void DeleteTopics(ShardId here, std::vector<TopicId> topics, std::chrono::milliseconds timeout,
                            Callback<std::vector<std::optional<Error>>> done) = 0;
  virtual void CreatePartitions(ShardId here, std::vector<model::NewPartitions> topics, bool validate_only,
                                std::chrono::milliseconds timeout,
                                Callback<std::vector<std::optional<Error>>> done) = 0;
  // Answered once it is decided, and this broker's image shows it.
  virtual void ChangeTopicConfigs(ShardId here, std::vector<model::TopicConfigChange> changes, bool validate_only,
                                  std::chrono::milliseconds timeout,
                                  Callback<std::vector<std::optional<Error>>> done) = 0;
  // Answered once it is decided; the image tells how far a move is. kUnknownTopicId, kUnknownPartition,
  // kInvalidReplicaAssignment, kNoReassignmentInProgress.
  virtual void ReassignPartitions(ShardId here, std::vector<model::PartitionMove> moves,
                                  std::chrono::milliseconds timeout,
                                  Callback<std::vector<std::optional<Error>>> done) = 0;
  // Answered once the preferred replicas lead. kElectionNotNeeded if they did, kPreferredLeaderNotAvailable if they
  // cannot. No election is unclean here: where nobody is left who has it all, kEligibleLeadersNotAvailable.
  virtual void ElectLeaders(ShardId here, std::vector<model::PartitionElection> elections,
                            std::chrono::milliseconds timeout, Callback<std::vector<std::optional<Error>>> done) = 0;
  virtual void AllocateProducerId(ShardId here, Callback<Result<model::NewProducerId>> done) = 0;

  // Of every open replica on this broker, in no particular order.
  virtual void SizesOfReplicas(ShardId here, Callback<std::vector<model::ReplicaSize>> done) = 0;
  // As the leader of `__meta` tells, whichever broker that is. kNotController, kTimedOut: ask again.
  virtual void DescribeMetadataQuorum(ShardId here, Callback<Result<model::QuorumReport>> done) = 0;

  // The partition of `__consumer_offsets` whose leader coordinates the group; nullopt: there is no such topic yet.
  virtual std::optional<model::PartitionRef> CoordinatorOf(ShardId here, const std::string& group) const = 0;
  // Answered once `__consumer_offsets` is there, created if need be.
  virtual void PrepareGroups(ShardId here, Callback<Status> done) = 0;
  // The groups of all coordinators on this broker. kCoordinatorLoadInProgress if one does not know its groups yet.
  virtual void ListGroups(ShardId here, groups::ListGroups request, Callback<groups::ListGroupsReply> done) = 0;
  // For the coordinator of that group; kNotCoordinator if it is not here.
  virtual void AskGroup(ShardId here, const std::string& group, groups::Request request,
                        Callback<groups::Response> done) = 0;

  // The same for transactions: `__transaction_state`, and the coordinator of a transactional id.
  virtual std::optional<model::PartitionRef> TransactionCoordinatorOf(ShardId here, const std::string& id) const = 0;
  virtual void PrepareTransactions(ShardId here, Callback<Status> done) = 0;
  virtual void ListTransactions(ShardId here, txn::ListTransactions request,
                                Callback<txn::ListTransactionsReply> done) = 0;
  virtual void AskTransactionCoordinator(ShardId here, const std::string& id, txn::Request request,
                                         Callback<txn::Response> done) = 0;
};

}  // namespace chronik::broker
