// SPDX-License-Identifier: Apache-2.0
// Accounts for each message that `produce` hands to librdkafka. It is delivered only if a report says so, because
// librdkafka does not report every message that it fails to send.
#pragma once

#include <librdkafka/rdkafka.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/ctl/record_client.h"

namespace chronik::ctl {

class DeliveryLedger {
 public:
  // The delivery callback. `ledger` is the client's opaque pointer, and that of a message is its tag.
  static void OnReport(rd_kafka_t* client, const rd_kafka_message_t* message, void* ledger);
  // The tag is the number of the message, because one line can have several.
  void* NextTag() const;

  // The message with NextTag was queued.
  void Queued(int64_t line);
  // Counts the messages that have no report as failed.
  void StopWaiting();
  // The protocol version of librdkafka 2.0 carries no reason for an invalid record. So this sends the first rejected
  // batch once more, with a newer one. If the topic then takes the batch, its lines count as delivered.
  void AskForReason(const Globals& globals, const std::string& topic);

  bool awaits_reports() const { return !awaited_.empty(); }
  // Since when the oldest message without a report has been the oldest.
  std::chrono::steady_clock::time_point waiting_since() const { return waiting_since_; }
  int64_t delivered() const { return delivered_; }
  int64_t failed() const { return std::ssize(failed_); }
  // A sentence for each cause, with the numbers of its lines.
  std::vector<std::string> Failures() const;

 private:
  void Report(const rd_kafka_message_t& message);
  void KeepRejected(const rd_kafka_message_t& message, int64_t number);

  int64_t queued_ = 0;
  std::map<int64_t, int64_t> lines_;  // of the messages that are awaited or have failed
  std::set<int64_t> awaited_;
  std::chrono::steady_clock::time_point waiting_since_;
  std::map<int64_t, std::string> failed_;  // the fate of each message
  int64_t delivered_ = 0;
  int32_t rejected_partition_ = -1;
  std::vector<OwnedRecord> rejected_;  // `offset` is the message's number
  size_t rejected_bytes_ = 0;
  std::string reason_;
};

// The limits of a batch, which the producer must be given.
inline constexpr size_t kProducedBatchBytes = 1'000'000;
inline constexpr size_t kProducedBatchRecords = 10'000;

}  // namespace chronik::ctl
