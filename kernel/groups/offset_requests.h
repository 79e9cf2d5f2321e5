// SPDX-License-Identifier: Apache-2.0
// OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete, the end of transactions, and the expiry of offsets, for
// groups of both kinds.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "kernel/groups/classic_protocol.h"
#include "kernel/groups/consumer_protocol.h"
#include "kernel/groups/core.h"

namespace chronik::groups {

class OffsetRequests {
 public:
  OffsetRequests(Core& core, const Topics& topics, ClassicProtocol& classic, ConsumerProtocol& consumer)
      : core_(core), topics_(topics), classic_(classic), consumer_(consumer) {}

  // After the replay.
  void Start(Group& group);

  void Commit(uint64_t token, const OffsetCommit& request);
  void CommitInTransaction(uint64_t token, const TxnOffsetCommit& request);
  void Copy(uint64_t token, const CopyOffsets& request);
  void End(uint64_t token, const EndTransaction& request);
  void Fetch(uint64_t token, const OffsetFetch& request);
  void Delete(uint64_t token, const OffsetDelete& request);

  // Tombstones for what has been committed too long ago, and for the group if nothing is left of it.
  void Expire(Group& group);
  // Tombstones for all offsets of a topic that is no more.
  void Forget(const TopicDeleted& deleted);
  bool HasOrphans() const;
  void DropOrphans();
  // The same for all of one group, pending ones too.
  void EraseAll(Group& group);
  // Removes all members if any subscribes to the topic, because their positions may name other records now. A removed
  // member cannot commit its position, and reads the group's offsets when it joins again.
  void RestartReaders(Group& group, const std::string& topic, const std::string& cause);

 private:
  using IsGone = std::function<bool(const std::string& topic, const GroupOffsets::Entry& entry)>;
  // The partitions for which there is nothing but what is gone.
  // `topic`: only of that one.
  static std::set<PartitionName> Gone(const GroupOffsets& offsets, const IsGone& is_gone,
                                      const std::string* topic = nullptr);
  void EraseGone(const IsGone& is_gone, const TopicDeleted* deleted = nullptr);
  std::optional<CommittedOffset> CarriedOver(const PartitionName& partition, const GroupOffsets::Entry* entry) const;
  bool IsOrphan(const std::string& topic, const GroupOffsets::Entry& entry) const;
  GroupError Check(const OffsetCommit& request, bool transactional, Group* group);
  GroupError CheckClassic(const OffsetCommit& request, bool transactional, Group& group);
  void Put(uint64_t token, const OffsetCommit& request, const TxnOffsetCommit* transaction);
  GroupError PutOne(const OffsetCommit& request, const OffsetCommit::Topic& topic,
                    const OffsetCommit::Partition& partition, Group& group, const TxnOffsetCommit* transaction);
  void AddHistory(Group& group, const PartitionName& partition, CommittedOffset& offset);
  bool OutlastsRetention(const Group& group, const std::string& topic, WallTime since) const;
  bool Expired(const Group& group, const PartitionName& partition, const CommittedOffset& offset) const;

  Core& core_;
  const Topics& topics_;
  ClassicProtocol& classic_;
  ConsumerProtocol& consumer_;
};

}  // namespace chronik::groups
