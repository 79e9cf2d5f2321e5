// SPDX-License-Identifier: Apache-2.0
// Reads the committed records of one partition with librdkafka, so it shares no code with a link.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "tools/ctl/kafka.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/log_comparison.h"

namespace chronik::ctl {

// A client can have one cursor on a partition at a time.
class LinkCursor {
 public:
  static Client Connect(const Globals& globals);

  LinkCursor(const Client& client, TopicPartition partition, int timeout_s);
  ~LinkCursor();
  LinkCursor(const LinkCursor&) = delete;
  LinkCursor& operator=(const LinkCursor&) = delete;

  // The log start and the last stable offset.
  std::pair<int64_t, int64_t> Bounds() const;
  // The result refers to this object.
  ComparedLog Start(int64_t offset = RD_KAFKA_OFFSET_BEGINNING);
  // The record that was read last.
  const rd_kafka_message_t& message() const { return *message_; }

 private:
  std::optional<ComparedRecord> Next();
  static void Check(rd_kafka_resp_err_t error);

  const Client& client_;
  const TopicPartition partition_;
  const int timeout_s_;
  const std::unique_ptr<rd_kafka_topic_t, Destroyer<rd_kafka_topic_t, rd_kafka_topic_destroy>> topic_;
  std::unique_ptr<rd_kafka_message_t, Destroyer<rd_kafka_message_t, rd_kafka_message_destroy>> message_;
  bool started_ = false;
};

}  // namespace chronik::ctl
