// SPDX-License-Identifier: Apache-2.0
// Questions from one node's home shard to another's, and notices that nobody answers, over frames of the transport.
//
// Request: frame header, varint id, u8 method, payload. Response: frame header, varint id, u8 1 and the payload, or u8
// 0, the name of an error code and its message (u32 length and text each). Notice: frame header, u8 topic, payload.
// Numbers of methods and topics never change, and are not used again: methods 5, 9, 18 and 19 and topics 1 and 2 are
// retired.
//
// Home shard's thread only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/base/result.h"
#include "kernel/cluster/message_wire.h"

namespace chronik::cluster {

class Links;

enum class Method : uint8_t {
  kProposeMetadata = 1,     // to the leader of __meta
  kJoin = 2,                // to any node, by one that takes no part yet
  kTransferLeadership = 3,  // to the leader of a partition
  kAskTransaction = 4,      // to the coordinator of a transactional id, by the leader of a partition
  kDescribeQuorum = 6,      // to the leader of __meta
  kWriteMarkers = 7,        // to the leader of partitions, by such a coordinator
  kMetadataEnd = 8,         // to any node, by one that is to recover __meta
  kGroupLags = 10,          // to any node, for the groups that it coordinates
  kLogReports = 11,      // to the other replicas of groups, by a node that starts with cluster.restart_check = "strict"
  kDatacenterLags = 12,  // to any node of a stretched cluster, for the partitions that it leads
  kLogEnds = 13,         // to the survivors of a datacenter failover
  kSelfTest = 14,        // to any node, by one that is asked whether it is safe to stop
  kPing = 15,            // to any node, as part of that
  kSyncShares = 16,      // to the leader of partitions, by the coordinator of a share group
  kWriteDeadLetters = 17,  // to the leader of a dead-letter partition
  kReplicaSizes = 20,      // to the holders of partitions, by a node that is to copy them
  kUndelete = 21,          // to the leaders of a topic that is being deleted or restored
  kFullLinkReports = 22,   // to any node, for the linked partitions that it leads
  kCopyOffsets = 23,       // to the coordinator of a group whose offsets a link copies
  kHeldRecords = 24,       // to any node, for the records of a share group that are locked or wait
  kCopiedEnd = 25,         // to the leader of a linked partition, by that of the one which its failback left behind
  kMetadataCommit = 26,    // to the leader of __meta, by a node that is about to delete by its configs
  kForwardBatch = 27,      // to the leader of a partition, with a model::StrayBatch
  kLogBounds = 28,         // to the leader of partitions, for consumer lag
  kStatusPart = 29,        // to any node, for its part of the status page
  kConfirmCurrent = 30,    // to any node, which answers once it has all committed metadata
};

enum class Topic : uint8_t {
  kRetired = 3,          // the receiver, in the life given, is no broker any more
  kClusterId = 4,        // the sender's, on a connection that may be older than it
  kClaims = 5,           // what the sender leads
  kStatus = 6,           // the sender's model::NodeStatus
  kStamp = 7,            // the sender's model::StampNotice
  kTestimony = 8,        // the answer to it
  kUsage = 9,            // the sender's model::NodeUsage
  kKeepLeadership = 10,  // an operator transfers a partition to the receiver; a TransferRequest
  kGivenUp = 11,         // a failover has given up the receiver's data directory
  kRecoverGroups = 12,   // in a failover, the receiver has the most of these groups; a FailoverRequest
  kPulse = 13,           // all shards of the sender run; a PulseNotice
  kStorageUsage = 14,    // the model::StorageUsage of the sender's next kUsage
  kVitals = 15,          // the sender's model::Vitals
  kEndWait = 16,         // see FloorExchange::EndWait; a FailoverRequest
  kValidatorHint = 17,   // a validator of the sender has a hint for the receiver's validator of the same name
  kStatusWanted = 18,    // the sender has connected, and lacks the receiver's kStatus
  kOverrun = 19,         // the sender has refused a fetch of deleted records; an Overrun
};

class Calls {
 public:
  using Answer = UniqueFunction<void(Result<Bytes>)>;
  using Handler = UniqueFunction<void(NodeId from, ByteView request, Answer answer)>;
  using NoticeHandler = UniqueFunction<void(NodeId from, ByteView notice)>;

  // What became of a Call, for metrics: `error` if it has none.
  using Observer = UniqueFunction<void(Method method, Duration took, const std::optional<Error>& error)>;

  // Ids begin at a `random` number, because a peer may send this process its answer to an earlier one of the node.
  Calls(Executor& home, Links& links, uint64_t random) : home_(home), links_(links), next_(random >> 1) {}
  ~Calls();
  Calls(const Calls&) = delete;
  Calls& operator=(const Calls&) = delete;

  void Observe(Observer observer) { observer_ = std::move(observer); }

  // An answer may be given at any later time, at most once.
  void Handle(Method method, Handler handler) { handlers_.at(static_cast<size_t>(method)) = std::move(handler); }
  void Handle(Topic topic, NoticeHandler handler) {
    notice_handlers_.at(static_cast<size_t>(topic)) = std::move(handler);
  }

  // `done` runs once, never inside the call: with the answer; kNotLeader if it surely was not asked; kTimedOut if no
  // answer came in time or the connection broke before it, so that the outcome is unknown.
  void Call(NodeId to, Method method, ByteView request, Duration timeout, Answer done);
  void Notify(NodeId to, Topic topic, ByteView notice);

  // From the links.
  void OnFrame(NodeId from, FrameKind kind, const Bytes& frame);
  void OnPeerDown(NodeId peer);

 private:
  struct Pending {
    NodeId to;
    Method method{};
    Instant sent{};
    Answer done;
    Executor::TimerId timer = 0;
  };

  void OnRequest(NodeId from, const Bytes& frame);
  void OnResponse(NodeId from, ByteView frame);
  void Respond(NodeId to, uint64_t id, const Result<Bytes>& answer);
  void Fail(uint64_t id, Error error);
  void Finish(Pending pending, Result<Bytes> answer);

  static constexpr size_t kNumbers = 32;

  Executor& home_;
  Links& links_;
  std::array<Handler, kNumbers> handlers_;
  std::array<NoticeHandler, kNumbers> notice_handlers_;
  std::map<uint64_t, Pending> pending_;
  Observer observer_;
  uint64_t next_;
};

}  // namespace chronik::cluster
