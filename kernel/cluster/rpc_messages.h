// SPDX-License-Identifier: Apache-2.0
// The payloads of requests, responses and notices between nodes (calls.h). Released encodings never change; the test
// holds their bytes.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/overrun.h"
#include "kernel/base/result.h"
#include "kernel/base/wire.h"
#include "kernel/model/datacenters.h"
#include "kernel/model/join.h"
#include "kernel/model/leader_claim.h"
#include "kernel/model/node_status.h"
#include "kernel/model/node_usage.h"
#include "kernel/model/partition_ref.h"
#include "kernel/model/reports.h"
#include "kernel/model/stamps.h"
#include "kernel/model/stray_batch.h"
#include "kernel/model/transaction_requests.h"
#include "kernel/model/vitals.h"
#include "kernel/raft/floor.h"
#include "kernel/raft/types.h"
#include "kernel/records/hidden_offsets.h"

namespace chronik::cluster {

struct Empty {};

// Response to kProposeMetadata: where the leader appended the command. To kMetadataCommit: what it has applied.
struct Proposed {
  raft::EntryId entry;
};

// Request of kTransferLeadership. The response is the new model::LeaderInfo.
struct TransferRequest {
  GroupId group;
  NodeId to;
  std::chrono::milliseconds timeout{0};
};

// Response to kMetadataEnd, ordered as Raft elections compare logs. Zero for a node that has not joined yet.
struct LogEnd {
  Term term;
  LogIndex index;
  friend auto operator<=>(const LogEnd&, const LogEnd&) = default;
};

struct WriteMarkersRequest {
  std::vector<model::TransactionMarker> markers;
};

// One entry for each marker. Only the code of an error is sent.
struct WriteMarkersResponse {
  std::vector<std::optional<Error>> errors;
};

struct HighWatermarksRequest {
  std::vector<GroupId> groups;
};

// An offset for each of the requested groups that the node leads.
struct HighWatermarksResponse {
  std::map<GroupId, Offset> offsets;
};

// Response to kLogBounds, for a HighWatermarksRequest.
struct LogBoundsResponse {
  HighWatermarksResponse starts;
  HighWatermarksResponse ends;
  std::map<GroupId, records::HiddenOffsets> hidden = {};  // from cluster version 6 on, of logs that have been cut
};

struct LogReportsRequest {
  uint64_t run = 0;  // random, so that a process cannot take a response to its predecessor for its own
  std::vector<GroupId> groups;
};

// Replicas that cannot report yet are left out.
struct LogReportsResponse {
  uint64_t run = 0;
  std::map<GroupId, raft::LogReport> reports;
};

// Request of kLogEnds, kRecoverGroups and kEndWait.
struct FailoverRequest {
  std::vector<GroupId> groups;
  std::vector<NodeId> survivors;
};

// A replica that is still starting is in neither.
struct LogEndsResponse {
  std::map<GroupId, LogEnd> ends;
  std::vector<GroupId> failed;
};

struct GivenUpNotice {
  uint64_t incarnation = 0;
};

struct PulseNotice {
  uint64_t epoch = 0;  // see membership::NodeLiveness
};

struct ClaimsNotice {
  enum class Kind : uint8_t {
    kDelta = 0,    // with claims, the next sequence number; without, the last one again
    kFull = 1,     // replaces all of the sender's claims
    kRequest = 2,  // asks for kFull
  };
  using Claims = std::map<GroupId, std::optional<model::LeaderClaim>>;  // no claim: it is withdrawn

  Kind kind = Kind::kDelta;
  uint64_t sequence = 0;
  Claims claims;
};

struct RetiredNotice {
  uint64_t generation = 0;
};

struct ClusterIdNotice {
  std::string cluster_id;
  bool reply_wanted = false;
};

struct SizesRequest {
  std::vector<GroupId> groups;
};

struct SizesResponse {
  model::ReplicaSizes bytes;  // of those that are open
};

#define CHRONIK_RPC_MESSAGE(Message)                   \
  void Write(WireWriter& out, const Message& message); \
  void Read(WireReader& in, Message& message)

CHRONIK_RPC_MESSAGE(Empty);
CHRONIK_RPC_MESSAGE(Proposed);
CHRONIK_RPC_MESSAGE(TransferRequest);
CHRONIK_RPC_MESSAGE(LogEnd);
CHRONIK_RPC_MESSAGE(WriteMarkersRequest);
CHRONIK_RPC_MESSAGE(WriteMarkersResponse);
CHRONIK_RPC_MESSAGE(HighWatermarksRequest);
CHRONIK_RPC_MESSAGE(HighWatermarksResponse);
CHRONIK_RPC_MESSAGE(LogBoundsResponse);
CHRONIK_RPC_MESSAGE(Overrun);
CHRONIK_RPC_MESSAGE(LogReportsRequest);
CHRONIK_RPC_MESSAGE(LogReportsResponse);
CHRONIK_RPC_MESSAGE(FailoverRequest);
CHRONIK_RPC_MESSAGE(LogEndsResponse);
CHRONIK_RPC_MESSAGE(GivenUpNotice);
CHRONIK_RPC_MESSAGE(PulseNotice);
CHRONIK_RPC_MESSAGE(ClaimsNotice);
CHRONIK_RPC_MESSAGE(RetiredNotice);
CHRONIK_RPC_MESSAGE(ClusterIdNotice);
CHRONIK_RPC_MESSAGE(SizesRequest);
CHRONIK_RPC_MESSAGE(SizesResponse);
CHRONIK_RPC_MESSAGE(model::StorageUsage);
CHRONIK_RPC_MESSAGE(model::GroupsReport);
CHRONIK_RPC_MESSAGE(model::JoinRequest);
CHRONIK_RPC_MESSAGE(model::JoinResponse);
CHRONIK_RPC_MESSAGE(model::LagReport);
CHRONIK_RPC_MESSAGE(model::LeaderInfo);
CHRONIK_RPC_MESSAGE(model::NodeStatus);
CHRONIK_RPC_MESSAGE(model::NodeUsage);
CHRONIK_RPC_MESSAGE(model::NodeEvidence);
CHRONIK_RPC_MESSAGE(model::SelfTest);
CHRONIK_RPC_MESSAGE(model::QuorumReport);
CHRONIK_RPC_MESSAGE(model::StampNotice);
CHRONIK_RPC_MESSAGE(model::Testimony);
CHRONIK_RPC_MESSAGE(model::TransactionQuestion);
CHRONIK_RPC_MESSAGE(model::StrayBatch);
CHRONIK_RPC_MESSAGE(model::Vitals);

#undef CHRONIK_RPC_MESSAGE

template <class Message>
Bytes Encode(const Message& message) {
  WireWriter out;
  Write(out, message);
  return Bytes::Copy(out.bytes());
}

template <class Message>
Result<Message> Decode(ByteView bytes) {
  WireReader in(bytes);
  Message message;
  Read(in, message);
  if (!in.done()) return Error{ErrorCode::kInternal, "a message from another node cannot be read"};
  return message;
}

}  // namespace chronik::cluster
