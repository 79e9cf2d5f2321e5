// SPDX-License-Identifier: Apache-2.0
// What one group has committed: offsets that hold, and those of open transactions, which hold once these commit. All of
// it is a function of the records, in their order, except for the first sights that no record has yet.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "kernel/base/ids.h"
#include "kernel/groups/record.h"

namespace chronik::groups {

using PartitionName = std::pair<std::string, int32_t>;  // topic, partition

class GroupOffsets {
 public:
  // `order` grows from record to record: of a transaction's offset and one committed beside it, the one whose record
  // came later stays, whenever the transaction ends.
  struct Entry {
    CommittedOffset value;
    uint64_t order = 0;
    uint64_t renewed = 0;  // the order of the record that last said the same once more
    friend bool operator==(const Entry& a, const Entry& b) { return a.value == b.value; }
  };
  using Entries = std::map<PartitionName, Entry>;
  // A topic as it was when the group began to read it; see added_partitions.h.
  struct FirstSight {
    TopicId topic;
    int32_t partitions = 0;
  };

  void Commit(const PartitionName& partition, CommittedOffset value, uint64_t order);
  void AddPending(ProducerId producer, const PartitionName& partition, CommittedOffset value, uint64_t order);
  // A tombstone: the committed offset goes, and what open transactions hold for the partition.
  void Erase(const PartitionName& partition);
  // Lowers the pending offsets of the partition to `end`.
  void LimitPending(const PartitionName& partition, Offset end);
  void EndTransaction(ProducerId producer, bool commit);
  // A committed one was written anew.
  void Renewed(const PartitionName& partition, uint64_t order) { committed_.at(partition).renewed = order; }
  // Has no effect if the group knows this topic already.
  void NoteSight(const std::string& topic, FirstSight sight);
  // Forgets the first sights of the topics that have no committed offset, and are not in use.
  void DropSights(const std::function<bool(const std::string&)>& is_in_use);

  const FirstSight* FirstSightOf(const std::string& topic) const;
  std::set<std::string> Topics() const;  // with a committed offset or a first sight
  const Entry* Find(const PartitionName& partition) const;
  bool HasPending(const PartitionName& partition) const { return pending_counts_.contains(partition); }
  bool HasOpenTransactions() const { return !pending_.empty(); }
  bool empty() const { return committed_.empty() && pending_.empty(); }
  size_t size() const { return committed_.size() + pending_size_; }  // with each transaction's
  size_t bytes() const;                                              // of memory, about
  static size_t BytesOf(const std::string& topic, const std::string& metadata);
  const Entries& committed() const { return committed_; }
  const std::map<ProducerId, Entries>& pending() const { return pending_; }

  friend bool operator==(const GroupOffsets& a, const GroupOffsets& b) {
    return a.committed_ == b.committed_ && a.pending_ == b.pending_;
  }

 private:
  bool Put(Entries& entries, const PartitionName& partition, Entry entry);  // true: it is new
  bool Drop(Entries& entries, const PartitionName& partition);
  void Uncount(const PartitionName& partition);
  bool HasCommitted(const std::string& topic) const;

  Entries committed_;
  std::map<ProducerId, Entries> pending_;
  std::map<PartitionName, uint32_t> pending_counts_;  // how many transactions have one for it
  std::map<std::string, FirstSight> first_sights_;
  size_t pending_size_ = 0;
  size_t bytes_ = 0;
};

}  // namespace chronik::groups
