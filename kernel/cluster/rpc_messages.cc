// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/rpc_messages.h"

#include <algorithm>
#include <string>

namespace chronik::cluster {
namespace {

constexpr size_t kHostBytesMax = 255;
constexpr size_t kNameBytesMax = 32767;
constexpr uint64_t kTransferMillisecondsMax = 600'000;
constexpr size_t kMarkersMax = 1 << 20;
constexpr size_t kMarkerBytes = 16 + 4 + 8 + 8 + 2 + 4 + 1;

constexpr uint8_t kMarkerCommits = 1;
constexpr uint8_t kMarkerEpochIsNew = 2;

// Readers ignore flags that they do not know.
constexpr uint8_t kClaimLeads = 1;
constexpr uint8_t kClaimReadOnly = 2;
constexpr uint8_t kClaimReconfiguring = 4;
constexpr uint8_t kClaimMoveStalled = 8;
constexpr uint8_t kClaimHasLosses = 16;  // they follow, so this is only for readers that know it
constexpr size_t kArchiveErrorBytesMax = 1000;
constexpr uint8_t kStatusReady = 1;
constexpr uint8_t kStatusShardStuck = 2;
constexpr uint8_t kStatusHasEvidence = 4;

uint64_t TakeAtMost(WireReader& in, uint64_t most) {
  const uint64_t value = in.TakeVarint();
  if (value <= most) return value;
  in.Fail();
  return 0;
}

// Every element takes at least one byte, which bounds what a count can allocate.
size_t TakeLength(WireReader& in) { return TakeAtMost(in, in.left()); }
int32_t TakeEpoch(WireReader& in) { return static_cast<int32_t>(TakeAtMost(in, INT32_MAX)); }
void PutEpoch(WireWriter& out, int32_t epoch) { out.PutVarint(static_cast<uint64_t>(epoch)); }

// A cluster id appears in log lines, so it must be printable.
std::string TakeClusterId(WireReader& in) {
  std::string id = in.TakeString(kHostBytesMax);
  if (std::any_of(id.begin(), id.end(), [](char c) { return c < ' ' || c > '~'; })) in.Fail();
  return id;
}

template <class IdType>
void PutIds(WireWriter& out, const std::vector<IdType>& ids) {
  out.PutVarint(ids.size());
  for (const IdType id : ids) out.PutVarint(id.value);
}

template <class IdType>
void TakeIds(WireReader& in, std::vector<IdType>& ids) {
  for (size_t left = TakeLength(in); left > 0; --left) ids.emplace_back(in.TakeVarint());
}

void PutClaimedLosses(WireWriter& out, const LogLosses& losses) {
  out.PutVarint(losses.size());
  for (const LogLoss& loss : losses) {
    PutEpoch(out, loss.epoch);
    out.PutVarint(static_cast<uint64_t>(loss.end.value));
  }
}

LogLosses TakeClaimedLosses(WireReader& in) {
  LogLosses losses(TakeAtMost(in, kLogLossesMax));
  for (LogLoss& loss : losses) loss = {TakeEpoch(in), Offset(static_cast<int64_t>(TakeAtMost(in, INT64_MAX)))};
  return losses;
}

void PutStamp(WireWriter& out, const model::Stamp& stamp) {
  out.Put(stamp.run);
  out.PutVarint(stamp.count);
}

model::Stamp TakeStamp(WireReader& in) { return {in.Take<uint64_t>(), in.TakeVarint()}; }

}  // namespace

void Write(WireWriter&, const Empty&) {}
void Read(WireReader&, Empty&) {}

void Write(WireWriter& out, const Proposed& message) {
  out.PutVarint(message.entry.index.value);
  out.PutVarint(message.entry.term.value);
}

void Read(WireReader& in, Proposed& message) {
  message.entry.index = LogIndex(in.TakeVarint());
  message.entry.term = Term(in.TakeVarint());
}

void Write(WireWriter& out, const TransferRequest& message) {
  out.PutVarint(message.group.value);
  out.PutVarint(message.to.value);
  out.PutVarint(static_cast<uint64_t>(message.timeout.count()));
}

void Read(WireReader& in, TransferRequest& message) {
  message.group = GroupId(in.TakeVarint());
  message.to = NodeId(in.TakeVarint());
  message.timeout = std::chrono::milliseconds(std::min(in.TakeVarint(), kTransferMillisecondsMax));
}

void Write(WireWriter& out, const LogEnd& message) {
  out.PutVarint(message.term.value);
  out.PutVarint(message.index.value);
}

void Read(WireReader& in, LogEnd& message) {
  message.term = Term(in.TakeVarint());
  message.index = LogIndex(in.TakeVarint());
}

void Write(WireWriter& out, const WriteMarkersRequest& message) {
  out.PutCount(message.markers.size());
  for (const model::TransactionMarker& marker : message.markers) {
    out.Put(marker.partition.topic);
    out.Put(marker.partition.partition);
    out.Put(marker.partition.group);
    out.Put(marker.producer_id);
    out.Put(marker.producer_epoch);
    out.Put(marker.coordinator_epoch);
    out.Put(static_cast<uint8_t>((marker.commit ? kMarkerCommits : 0) | (marker.epoch_is_new ? kMarkerEpochIsNew : 0)));
  }
}

void Read(WireReader& in, WriteMarkersRequest& message) {
  message.markers.resize(in.TakeCount(kMarkersMax, kMarkerBytes));
  for (model::TransactionMarker& marker : message.markers) {
    marker.partition.topic = in.TakeTopicId();
    marker.partition.partition = in.TakeId<PartitionId>();
    marker.partition.group = in.TakeId<GroupId>();
    marker.producer_id = in.TakeId<ProducerId>();
    marker.producer_epoch = in.Take<int16_t>();
    marker.coordinator_epoch = in.Take<int32_t>();
    const auto flags = in.Take<uint8_t>();
    marker.commit = (flags & kMarkerCommits) != 0;
    marker.epoch_is_new = (flags & kMarkerEpochIsNew) != 0;
  }
}

void Write(WireWriter& out, const WriteMarkersResponse& message) {
  out.PutCount(message.errors.size());
  for (const auto& error : message.errors) out.Put(error ? ErrorCodeName(error->code) : std::string_view());
}

void Read(WireReader& in, WriteMarkersResponse& message) {
  message.errors.resize(in.TakeCount(kMarkersMax, sizeof(uint32_t)));
  for (auto& error : message.errors) {
    const std::string code = in.TakeString(kNameBytesMax);
    if (!code.empty()) error = Error{ErrorCodeNamed(code), ""};
  }
}

void Write(WireWriter& out, const HighWatermarksRequest& message) { PutIds(out, message.groups); }
void Read(WireReader& in, HighWatermarksRequest& message) { TakeIds(in, message.groups); }

void Write(WireWriter& out, const HighWatermarksResponse& message) {
  out.PutVarint(message.offsets.size());
  for (const auto& [group, offset] : message.offsets) {
    out.PutVarint(group.value);
    out.PutVarint(static_cast<uint64_t>(offset.value));
  }
}

void Read(WireReader& in, HighWatermarksResponse& message) {
  for (size_t left = TakeLength(in); left > 0; --left) {
    const GroupId group(in.TakeVarint());
    message.offsets[group] = Offset(static_cast<int64_t>(TakeAtMost(in, INT64_MAX)));
  }
}

void Write(WireWriter& out, const LogBoundsResponse& message) {
  Write(out, message.starts);
  Write(out, message.ends);
  for (const auto& [group, hidden] : message.hidden) {
    out.PutVarint(group.value);
    hidden.Encode(out);
  }
}

void Read(WireReader& in, LogBoundsResponse& message) {
  Read(in, message.starts);
  Read(in, message.ends);
  while (in.ok() && in.left() > 0) {
    const GroupId group(in.TakeVarint());
    message.hidden[group] = records::HiddenOffsets::Decode(in);
  }
}

void Write(WireWriter& out, const Overrun& message) {
  out.Put(message.topic);
  out.Put(message.partition);
  out.Put(message.offset);
  out.Put(message.log_start);
  out.Put(message.records);
}

void Read(WireReader& in, Overrun& message) {
  message = {in.TakeTopicId(), in.Take<int32_t>(), in.TakeId<Offset>(), in.TakeId<Offset>(), in.Take<uint64_t>()};
}

void Write(WireWriter& out, const LogReportsRequest& message) {
  out.Put(message.run);
  PutIds(out, message.groups);
}

void Read(WireReader& in, LogReportsRequest& message) {
  message.run = in.Take<uint64_t>();
  TakeIds(in, message.groups);
}

constexpr uint8_t kVotesBelowFloor = 2;

void Write(WireWriter& out, const LogReportsResponse& message) {
  out.Put(message.run);
  out.PutVarint(message.reports.size());
  for (const auto& [group, report] : message.reports) {
    out.PutVarint(group.value);
    out.PutVarint(report.term.value);
    for (const raft::EntryId entry : {report.last, report.acked}) {
      out.PutVarint(entry.index.value);
      out.PutVarint(entry.term.value);
    }
    out.Put(static_cast<uint8_t>(report.votes && report.below_floor ? kVotesBelowFloor : report.votes));
    PutIds(out, report.voters);
  }
}

void Read(WireReader& in, LogReportsResponse& message) {
  message.run = in.Take<uint64_t>();
  for (size_t left = TakeLength(in); left > 0 && in.ok(); --left) {
    raft::LogReport& report = message.reports[GroupId(in.TakeVarint())];
    report.term = Term(TakeAtMost(in, INT32_MAX - 1));
    for (raft::EntryId* entry : {&report.last, &report.acked})
      *entry = {LogIndex(in.TakeVarint()), Term(in.TakeVarint())};
    const auto standing = in.Take<uint8_t>();
    report.votes = standing != 0;
    report.below_floor = standing == kVotesBelowFloor;
    TakeIds(in, report.voters);
  }
}

void Write(WireWriter& out, const model::GroupsReport& message) {
  out.PutVarint(message.complete ? 1 : 0);
  out.PutVarint(message.groups.size());
  for (const model::GroupReport& group : message.groups) {
    for (const std::string* text : {&group.id, &group.type, &group.state}) out.Put(*text);
    out.PutVarint(group.coordinator.value);
    out.PutVarint(group.topics.size());
    for (const model::TopicLag& lag : group.topics) {
      out.Put(lag.topic);
      out.PutVarint(lag.records);
      out.PutVarint(lag.complete ? 1 : 0);
      if (group.type != "share") continue;
      for (const uint64_t count : {lag.locks, lag.redelivered, lag.given_up}) out.PutVarint(count);
    }
  }
  const auto has_missed = [](const model::GroupReport& group) {
    return std::ranges::any_of(group.topics, [](const model::TopicLag& lag) { return lag.missed > 0; });
  };
  if (std::ranges::none_of(message.groups, has_missed)) return;
  for (const model::GroupReport& group : message.groups) {
    for (const model::TopicLag& lag : group.topics) out.PutVarint(lag.missed);
  }
}

void Read(WireReader& in, model::GroupsReport& message) {
  message.complete = in.TakeVarint() != 0;
  for (size_t groups = TakeLength(in); groups > 0 && in.ok(); --groups) {
    model::GroupReport& group = message.groups.emplace_back();
    for (std::string* text : {&group.id, &group.type, &group.state}) *text = in.TakeString(kNameBytesMax);
    group.coordinator = NodeId(in.TakeVarint());
    for (size_t topics = TakeLength(in); topics > 0 && in.ok(); --topics) {
      group.topics.push_back({in.TakeString(kNameBytesMax), in.TakeVarint(), in.TakeVarint() != 0});
      if (group.type != "share") continue;
      model::TopicLag& lag = group.topics.back();
      for (uint64_t* count : {&lag.locks, &lag.redelivered, &lag.given_up}) *count = in.TakeVarint();
    }
  }
  if (in.left() == 0) return;
  for (model::GroupReport& group : message.groups) {
    for (model::TopicLag& lag : group.topics) lag.missed = in.TakeVarint();
  }
}

void Write(WireWriter& out, const ClaimsNotice& message) {
  out.Put(static_cast<uint8_t>(message.kind));
  out.Put(message.sequence);
  out.PutVarint(message.claims.size());
  for (const auto& [group, claim] : message.claims) {
    out.PutVarint(group.value);
    if (!claim) {
      out.Put(uint8_t{0});
      continue;
    }
    out.Put(static_cast<uint8_t>(
        kClaimLeads | (claim->read_only ? kClaimReadOnly : 0) | (claim->reconfiguring ? kClaimReconfiguring : 0) |
        (claim->move_stalled ? kClaimMoveStalled : 0) | (claim->losses.empty() ? 0 : kClaimHasLosses)));
    PutEpoch(out, claim->epoch);
    PutIds(out, claim->in_sync);
    if (!claim->losses.empty()) PutClaimedLosses(out, claim->losses);
  }
}

void Read(WireReader& in, ClaimsNotice& message) {
  message.kind = static_cast<ClaimsNotice::Kind>(in.Take<uint8_t>());
  if (message.kind > ClaimsNotice::Kind::kRequest) return in.Fail();
  message.sequence = in.Take<uint64_t>();
  for (size_t left = TakeLength(in); left > 0; --left) {
    std::optional<model::LeaderClaim>& claim = message.claims[GroupId(in.TakeVarint())];
    const auto flags = in.Take<uint8_t>();
    if ((flags & kClaimLeads) == 0) continue;
    claim.emplace();
    claim->read_only = (flags & kClaimReadOnly) != 0;
    claim->reconfiguring = (flags & kClaimReconfiguring) != 0;
    claim->move_stalled = (flags & kClaimMoveStalled) != 0;
    claim->epoch = TakeEpoch(in);
    TakeIds(in, claim->in_sync);
    if ((flags & kClaimHasLosses) != 0) claim->losses = TakeClaimedLosses(in);
  }
}

void Write(WireWriter& out, const model::NodeEvidence& message) {
  out.PutVarint(message.findings.size());
  for (const model::Finding& finding : message.findings) {
    out.Put(finding.kind);
    out.Put(std::string_view(finding.message).substr(0, kNameBytesMax));
  }
  out.Put(message.settings_sum);
  out.PutVarint(message.settings.size());
  for (const auto& [key, digest] : message.settings) {
    out.Put(key);
    out.Put(digest);
  }
}

void Read(WireReader& in, model::NodeEvidence& message) {
  for (size_t left = TakeLength(in); left > 0 && in.ok(); --left)
    message.findings.push_back({in.TakeString(kHostBytesMax), in.TakeString(kNameBytesMax)});
  message.settings_sum = in.Take<uint32_t>();
  for (size_t left = TakeLength(in); left > 0; --left) {
    const std::string key = in.TakeString(kNameBytesMax);
    message.settings[key] = in.Take<uint32_t>();
  }
}

void Write(WireWriter& out, const model::SelfTest& message) {
  out.Put(static_cast<uint8_t>(message.store_works));
  PutIds(out, message.reached);
}

void Read(WireReader& in, model::SelfTest& message) {
  message.store_works = in.Take<uint8_t>() != 0;
  TakeIds(in, message.reached);
}

void Write(WireWriter& out, const model::NodeStatus& message) {
  out.Put(static_cast<uint8_t>((message.ready ? kStatusReady : 0) | (message.shard_stuck ? kStatusShardStuck : 0) |
                               (message.evidence ? kStatusHasEvidence : 0)));
  PutIds(out, message.connected);
  out.PutVarint(message.faults.size());
  for (const auto& [group, fault] : message.faults) {
    out.PutVarint(group.value);
    out.Put(static_cast<uint8_t>(fault));
  }
  if (message.evidence) Write(out, *message.evidence);
  if (!message.archive) return;
  out.PutVarint(message.archive->lag_seconds);
  out.PutVarint(message.archive->pending_bytes);
  out.Put(std::string_view(message.archive->error).substr(0, kArchiveErrorBytesMax));
}

void Read(WireReader& in, model::NodeStatus& message) {
  const auto flags = in.Take<uint8_t>();
  message.ready = (flags & kStatusReady) != 0;
  message.shard_stuck = (flags & kStatusShardStuck) != 0;
  TakeIds(in, message.connected);
  for (size_t left = TakeLength(in); left > 0; --left) {
    const GroupId group(in.TakeVarint());
    const auto fault = static_cast<model::ReplicaFault>(in.Take<uint8_t>());
    const bool known = fault >= model::ReplicaFault::kFailed && fault <= model::ReplicaFault::kUnreadableTier;
    message.faults[group] = known ? fault : model::ReplicaFault::kFailed;
  }
  if ((flags & kStatusHasEvidence) != 0) Read(in, message.evidence.emplace());
  if (in.left() > 0) message.archive = {in.TakeVarint(), in.TakeVarint(), in.TakeString(kArchiveErrorBytesMax)};
}

void Write(WireWriter& out, const SizesRequest& message) { PutIds(out, message.groups); }
void Read(WireReader& in, SizesRequest& message) { TakeIds(in, message.groups); }

void Write(WireWriter& out, const model::LagReport& message) {
  out.Put(message.group_sum);
  out.PutVarint(message.datacenters.size());
  for (const auto& [name, lag] : message.datacenters) {
    out.Put(name);
    out.PutVarint(static_cast<uint64_t>(lag.certainty));
    out.PutVarint(static_cast<uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(lag.age).count()));
  }
}

void Read(WireReader& in, model::LagReport& message) {
  using Certainty = model::CopyLag::Certainty;
  constexpr uint64_t kAgeMillisecondsMax = uint64_t{1} << 40;
  message.group_sum = in.Take<uint64_t>();
  for (size_t left = TakeLength(in); left > 0; --left) {
    model::CopyLag& lag = message.datacenters[in.TakeString(kHostBytesMax)];
    lag.certainty = static_cast<Certainty>(TakeAtMost(in, static_cast<uint64_t>(Certainty::kUnknown)));
    lag.age = std::chrono::milliseconds(TakeAtMost(in, kAgeMillisecondsMax));
  }
}

void Write(WireWriter& out, const FailoverRequest& message) {
  PutIds(out, message.groups);
  PutIds(out, message.survivors);
}

void Read(WireReader& in, FailoverRequest& message) {
  TakeIds(in, message.groups);
  TakeIds(in, message.survivors);
}

void Write(WireWriter& out, const LogEndsResponse& message) {
  out.PutVarint(message.ends.size());
  for (const auto& [group, end] : message.ends) {
    out.PutVarint(group.value);
    Write(out, end);
  }
  PutIds(out, message.failed);
}

void Read(WireReader& in, LogEndsResponse& message) {
  for (size_t left = TakeLength(in); left > 0; --left) Read(in, message.ends[GroupId(in.TakeVarint())]);
  TakeIds(in, message.failed);
}

void Write(WireWriter& out, const GivenUpNotice& message) { out.Put(message.incarnation); }
void Read(WireReader& in, GivenUpNotice& message) { message.incarnation = in.Take<uint64_t>(); }

void Write(WireWriter& out, const PulseNotice& message) { out.Put(message.epoch); }
void Read(WireReader& in, PulseNotice& message) { message.epoch = in.Take<uint64_t>(); }

void Write(WireWriter& out, const RetiredNotice& message) { out.PutVarint(message.generation); }
void Read(WireReader& in, RetiredNotice& message) { message.generation = in.TakeVarint(); }

void Write(WireWriter& out, const ClusterIdNotice& message) {
  out.Put(message.cluster_id);
  out.Put(static_cast<uint8_t>(message.reply_wanted));
}

void Read(WireReader& in, ClusterIdNotice& message) {
  message.cluster_id = TakeClusterId(in);
  message.reply_wanted = in.Take<uint8_t>() != 0;
}

void Write(WireWriter& out, const model::JoinRequest& message) {
  out.Put(message.incarnation);
  out.Put(message.host);
  out.Put(message.port);
  out.Put(message.rack);
  out.Put(message.rpc_address);
}

void Read(WireReader& in, model::JoinRequest& message) {
  message.incarnation = in.Take<uint64_t>();
  message.host = in.TakeString(kHostBytesMax);
  message.port = in.Take<uint16_t>();
  message.rack = in.TakeString(kHostBytesMax);
  message.rpc_address = in.TakeString(kHostBytesMax);
}

void Write(WireWriter& out, const model::JoinResponse& message) {
  out.Put(static_cast<uint8_t>(message.standing));
  if (message.standing != model::JoinResponse::Standing::kMember) return PutIds(out, message.founders);
  out.PutVarint(message.generation);
  if (!message.cluster_id.empty()) out.Put(message.cluster_id);
}

void Read(WireReader& in, model::JoinResponse& message) {
  using Standing = model::JoinResponse::Standing;
  message.standing = static_cast<Standing>(in.Take<uint8_t>());
  if (message.standing > Standing::kMember) return in.Fail();
  if (message.standing != Standing::kMember) return TakeIds(in, message.founders);
  message.generation = static_cast<uint32_t>(TakeAtMost(in, UINT32_MAX));
  if (in.left() > 0) message.cluster_id = TakeClusterId(in);
}

void Write(WireWriter& out, const model::LeaderInfo& message) {
  out.PutVarint(message.leader.value);
  PutEpoch(out, message.epoch);
}

void Read(WireReader& in, model::LeaderInfo& message) {
  message.leader = NodeId(in.TakeVarint());
  message.epoch = TakeEpoch(in);
}

void Write(WireWriter& out, const model::QuorumReport& message) {
  Write(out, message.leader);
  out.PutVarint(message.commit_index.value);
  out.PutVarint(message.members.size());
  for (const model::QuorumMember& member : message.members) {
    out.PutVarint(member.node.value);
    out.PutVarint(member.match.value);
    out.PutVarint(member.votes ? 1 : 0);
    out.PutVarint(static_cast<uint64_t>(member.caught_up_ms) + 1);
  }
}

void Read(WireReader& in, model::QuorumReport& message) {
  Read(in, message.leader);
  message.commit_index = LogIndex(in.TakeVarint());
  message.members.resize(TakeLength(in));
  for (model::QuorumMember& member : message.members) {
    member.node = NodeId(in.TakeVarint());
    member.match = LogIndex(in.TakeVarint());
    member.votes = in.TakeVarint() != 0;
    member.caught_up_ms = static_cast<int64_t>(in.TakeVarint() - 1);
  }
}

void Write(WireWriter& out, const model::StampNotice& message) {
  out.Put(message.run);
  out.Put(message.incarnation);
  out.PutVarint(message.history.count);
  out.PutVarint(message.history.runs.size());
  for (const model::Stamp& first : message.history.runs) PutStamp(out, first);
}

void Read(WireReader& in, model::StampNotice& message) {
  message.run = in.Take<uint64_t>();
  message.incarnation = in.Take<uint64_t>();
  message.history.count = in.TakeVarint();
  for (size_t left = TakeLength(in); left > 0 && in.ok(); --left) message.history.runs.push_back(TakeStamp(in));
  if (!std::ranges::is_sorted(message.history.runs, {}, &model::Stamp::count)) in.Fail();
}

void Write(WireWriter& out, const model::Testimony& message) {
  out.Put(message.run);
  out.PutVarint(message.count);
  PutStamp(out, message.known);
  PutIds(out, message.quorum.voters);
  out.Put(static_cast<uint8_t>(message.quorum.leads));
}

void Read(WireReader& in, model::Testimony& message) {
  message.run = in.Take<uint64_t>();
  message.count = in.TakeVarint();
  message.known = TakeStamp(in);
  TakeIds(in, message.quorum.voters);
  message.quorum.leads = in.Take<uint8_t>() != 0;
}

void Write(WireWriter& out, const model::TransactionQuestion& message) {
  out.Put(message.transactional_id);
  out.Put(message.producer_id);
  out.Put(message.producer_epoch);
  out.Put(message.topic);
  out.Put(message.partition);
  out.Put(static_cast<uint8_t>(message.add));
}

void Read(WireReader& in, model::TransactionQuestion& message) {
  message.transactional_id = in.TakeString(kNameBytesMax);
  message.producer_id = in.TakeId<ProducerId>();
  message.producer_epoch = in.Take<int16_t>();
  message.topic = in.TakeTopicId();
  message.partition = in.TakeId<PartitionId>();
  message.add = in.Take<uint8_t>() != 0;
}

}  // namespace chronik::cluster
