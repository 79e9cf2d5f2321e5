// SPDX-License-Identifier: Apache-2.0
// Counts the log entries that reach one node, for the oracle that catch-up sends each entry once.
#pragma once

#include <cstdint>
#include <set>
#include <tuple>

#include "kernel/cluster/message_wire.h"
#include "tests/simulation/brokers/transport.h"

namespace chronik::sim::brokers {

class EntryCounter {
 public:
  EntryCounter(LinkNetwork& network, NodeId node) : network_(network) {
    network_.SetTap([this, node](NodeId from, NodeId to, const Bytes& frame) {
      if (to != node) return;
      const auto messages = cluster::DecodeMessages(frame, from, to);
      if (!messages.ok()) return;
      for (const cluster::GroupMessage& message : *messages) Count(message);
    });
  }
  ~EntryCounter() { network_.SetTap(nullptr); }
  EntryCounter(const EntryCounter&) = delete;
  EntryCounter& operator=(const EntryCounter&) = delete;

  uint64_t distinct_bytes() const { return distinct_bytes_; }
  // The bytes of committed entries that the leader of the same term had sent as committed before.
  uint64_t repeated_bytes() const { return repeated_bytes_; }
  uint64_t total_bytes() const { return total_bytes_; }

 private:
  void Count(const cluster::GroupMessage& message) {
    const auto* const raft = std::get_if<replica::RaftMessage>(&message.message.body);
    if (raft == nullptr) return;
    for (const log::Entry& entry : raft->entries) {
      total_bytes_ += entry.body.size();
      if (entry.meta.index > std::get<raft::AppendRequest>(raft->message.body).commit) continue;
      const bool is_new = seen_.emplace(message.group, raft->message.term, entry.meta.index).second;
      (is_new ? distinct_bytes_ : repeated_bytes_) += entry.body.size();
    }
  }

  LinkNetwork& network_;
  std::set<std::tuple<GroupId, Term, LogIndex>> seen_;
  uint64_t distinct_bytes_ = 0;
  uint64_t repeated_bytes_ = 0;
  uint64_t total_bytes_ = 0;
};

}  // namespace chronik::sim::brokers
