// SPDX-License-Identifier: Apache-2.0
// Finds and aborts transactions, from the views of their coordinators and their partitions (KIP-664).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/protocol/generated/describe_producers.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// The states of a transaction that is open in a partition, and that no coordinator lists.
inline constexpr const char* kHangingState = "Hanging";
inline constexpr const char* kHiddenState = "Unknown";  // ACLs or an outage may hide its coordinator's entry

struct Transaction {
  using Writes = protocol::DescribeProducersResponse::ProducerState;

  std::string id;  // empty in the two states above
  std::string state;
  int64_t producer_id = -1;
  int32_t coordinator = -1;
  int64_t start_ms = -1;
  int32_t timeout_ms = -1;
  std::map<TopicPartition, std::optional<Writes>> partitions;  // no value: no record there, or none is known

  bool open() const { return state != "Empty" && state != "Dead" && !state.starts_with("Complete"); }
};

struct TransactionSurvey {
  std::vector<Transaction> transactions;
  size_t unread_partitions = 0;  // without a leader, or denied
};

TransactionSurvey SurveyTransactions(const Globals& globals);
// Takes a transaction with an id, and fences its producer; or one in kHangingState, and writes its markers.
void AbortTransaction(const Globals& globals, const Transaction& transaction);

}  // namespace chronik::ctl
