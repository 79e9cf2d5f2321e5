// SPDX-License-Identifier: Apache-2.0
// Kafka's group coordinator for one partition of `__consumer_offsets`, as a pure state machine: no clock, log, network
// or random device.
//
//   In:   Step(token, request, now, Output&), Replay(record), ReplayMarker(...)
//   Out:  Output - what to append to the partition, and what to answer
//
// The driver, while it leads the partition:
//   1. makes a Coordinator and replays all committed records of the partition in order: Replay for those outside of
//      transactions, ReplayTransactional for those inside, ReplayMarker for control batches. Then Start(now): every
//      member gets a full session timeout, so a coordinator that moved forces no rebalance.
//   2. steps requests (those of transactions once the producer's epoch is found right), each under a token of its own,
//   and a Tick no later than next_deadline().
//   3. appends each of Output::appends as one atomic batch, in order of `sequence`. An Append with a producer is
//      transactional: its batch carries producer id and epoch. One with a marker is a control batch. None is ever
//      appended that a failed one precedes.
//   4. sends each of Output::replies as soon as all appends up to its `after` are committed; at once if they are. This
//      holds for all answers, reads too, so that nobody ever sees what might be lost. A token has one reply, maybe in a
//      later Output (a JoinGroup waits for the others); a reply to a connection that is gone is dropped.
//
// If an append fails, or leadership is lost, the coordinator's state is ahead of the log and is of no use any more. The
// driver answers every reply it still holds with Failed(response, error), and so those that Abandon() hands out, which
// wait inside; then it drops the object and begins again with 1 if it leads. The error says what the client does next:
// kNotCoordinator if another broker may lead (find the coordinator, try again), kCoordinatorNotAvailable if this one
// still does. While it replays: kCoordinatorLoadInProgress. What fails so may have been committed all the same (as with
// any lost answer); each of these requests can be repeated.
//
// What a coordinator knows follows from the records, with one exception: a classic group's rebalance under way is known
// to its coordinator only. A new one finds the group as it was when it was last Stable or Empty; members that have
// moved on are answered with ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID and join again.
//
// Not here: rack-aware assignment.
//
// Reader's order: request.h, record.h, this file, classic_group.h, classic_protocol.h (joining, leaving, rebalancing),
// offsets.h, offset_requests.h, added_partitions.h, overruns.h, lost_records.h, consumer_group.h, consumer_protocol.h,
// reconcile.h, assignor.h, migration.h, consumer_classic_members.h, share_group.h, group_type.h, feature_group.h,
// core.h, coordinator.cc, renew.cc.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/event.h"
#include "kernel/base/ids.h"
#include "kernel/groups/group_type.h"
#include "kernel/groups/options.h"
#include "kernel/groups/record.h"
#include "kernel/groups/request.h"

namespace chronik::groups {

// Both clocks, read at the same moment: deadlines are kept on the one, what is stored is stamped with the other.
struct Now {
  Instant mono;
  WallTime wall;
};

// Records of one atomic batch.
struct Append {
  uint64_t sequence = 0;  // 1, 2, ...
  std::vector<EncodedRecord> records;
  std::optional<ProducerId> producer;  // transactional, or a marker
  int16_t producer_epoch = -1;
  struct Marker {
    bool commit = false;
    int32_t coordinator_epoch = 0;
  };
  std::optional<Marker> marker;  // then there are no records
};

struct Reply {
  uint64_t token = 0;
  uint64_t after = 0;  // the append that must be committed first; 0: none
  Response response;
};

struct Output {
  std::vector<Append> appends;
  std::vector<Reply> replies;
  bool renewed = false;  // see Renew

  std::vector<std::string> orders_due;  // share groups for which the driver is to ask ShareOffsets
  std::vector<Event> events;

  void Clear() {
    events.clear();
    orders_due.clear();
    appends.clear();
    replies.clear();
    renewed = false;
  }
};

// A fresh random UUID as text; the end of a member's id.
using MakeUuid = std::function<std::string()>;

// What a coordinator asks of the cluster's metadata.
class Topics {
 public:
  struct Topic {
    TopicId id;
    std::string name;
    int32_t partitions = 0;
  };
  virtual ~Topics() = default;
  virtual std::optional<Topic> Find(const std::string& name) const = 0;
  virtual std::optional<Topic> Find(const TopicId& id) const = 0;
  virtual std::vector<std::string> Names() const = 0;  // those that a pattern may match: not the internal ones
  virtual int64_t Version() const = 0;                 // grows with every change of topics
  // If a failback has replaced topic `old` by the one that is now called `name`: up to where the partitions of both
  // agree.
  virtual std::vector<Offset> CommonEnds(const std::string& /*name*/, const TopicId& /*old*/) const { return {}; }
  // The group's own config for members of that type of group, if it has one.
  virtual std::optional<Duration> SessionTimeoutOf(const std::string& group, std::string_view type) const = 0;
  // The longest time for which the topic keeps a record.
  virtual Milliseconds RecordLifetime(const std::string& /*name*/) const { return {}; }
  // See Overruns::RecordsSkipped.
  virtual uint64_t RecordsSkipped(const TopicId& /*topic*/, int32_t /*partition*/, Offset /*from*/,
                                  Offset /*to*/) const {
    return 0;
  }
  // Whether the cluster version allows CommittedOffset::first_partitions and ::missed.
  virtual bool StoresMissedRecords() const { return false; }
};

class Core;
class ClassicProtocol;
class ConsumerClassicMembers;
class ConsumerProtocol;
struct Group;
class LostRecords;
class OffsetRequests;

class Coordinator {
 public:
  // `topics` must outlive the coordinator. Share groups are kept even if `types` does not serve them.
  Coordinator(const Options& options, const Topics& topics, MakeUuid make_uuid, const GroupTypes& types = {});
  ~Coordinator();
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // An error is final for this object: the partition holds what this release cannot read (record.h).
  Status Replay(ByteView key, std::optional<ByteView> value);
  Status ReplayTransactional(ProducerId producer, ByteView key, std::optional<ByteView> value);
  void ReplayMarker(ProducerId producer, bool commit);
  void Start(Now now);

  // `token` > 0; 0 for Tick, TopicDeleted, DropOrphans, LogsShortened and Renew, which have no answer. Appends to
  // `*output`.
  void Step(uint64_t token, const Request& request, Now now, Output* output);
  // False: what the next steps append would fail (a full disk). Members of consumer groups that have all they are to
  // have stay, and changes of topics are for later; the others are refused. No other request may be one that writes.
  void TakesRecords(bool takes);
  // After Start: offsets were replayed of topics that Topics does not know. Either these are no more, and a DropOrphans
  // is due, or Topics is behind.
  bool HasOrphans() const;
  // Whether stepping `request` would change nothing.
  bool HasApplied(const LogsShortened& request) const;
  // When a Tick is due; nullopt: nothing to wait for.
  std::optional<Instant> next_deadline() const;
  // Answers all requests that wait inside; the end of this object.
  void Abandon(GroupError error, Output* output);

  size_t group_count() const;
  // What must survive, by what it is about, as text: for tests, which compare a coordinator with one that replayed. A
  // classic group that is rebalancing is "rebalancing".
  std::map<std::string, std::string> DurableState() const;

 private:
  std::unique_ptr<Core> core_;
  std::unique_ptr<ClassicProtocol> classic_;
  std::unique_ptr<ConsumerProtocol> consumer_;
  std::unique_ptr<ConsumerClassicMembers> classic_members_;
  std::unique_ptr<OffsetRequests> offsets_;
  std::unique_ptr<LostRecords> lost_records_;
  std::optional<Instant> next_expiry_;
  struct Renewal {
    uint64_t begin = 0;     // records of this order or a later one come after its begin
    std::string next = {};  // group
    bool complete = true;   // this pass, until now
  };
  Renewal renewal_;

  // The group if it is a consumer group with members, which classic ones may join.
  Group* FindConsumers(const std::string& name) const;
  void PassOn(std::string_view type_name, uint64_t token, const Request& request);
  void ExpireOffsets();
  void WakeGroups(Output& output);
  void RenewPortion(bool begins, Output* output);
  bool RenewGroup(Group& group, uint64_t enough);
  bool RenewOffsets(Group& group, uint64_t enough);
  void Describe(uint64_t token, const DescribeGroups& request);
  void DescribeConsumers(uint64_t token, const ConsumerGroupDescribe& request);
  void List(uint64_t token, const ListGroups& request);
  void Delete(uint64_t token, const DeleteGroups& request);
};

}  // namespace chronik::groups
