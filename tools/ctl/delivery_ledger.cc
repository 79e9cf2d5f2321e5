// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/delivery_ledger.h"

#include <bit>
#include <format>
#include <utility>

#include "tools/ctl/message_json.h"

namespace chronik::ctl {
namespace {

// Newer versions of librdkafka give this error to the valid records of a rejected batch.
constexpr int kInvalidDifferentRecord = -138;

bool IsInvalidBatch(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_INVALID_RECORD || static_cast<int>(error) == kInvalidDifferentRecord;
}

std::string FateOf(const rd_kafka_message_t& message) {
  if (IsInvalidBatch(message.err)) return "not stored: the batch has an invalid record";
  if (message.err == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE)
    return "not stored: the batch is too large for the topic's max.message.bytes";
  const bool unsent = rd_kafka_message_status(&message) == RD_KAFKA_MSG_STATUS_NOT_PERSISTED;
  // librdkafka forgets an attempt without a response when the message is later purged from its queue.
  const bool is_local = message.err < RD_KAFKA_RESP_ERR_UNKNOWN;
  return std::string(unsent && !is_local ? "not stored: " : "not confirmed: ") + rd_kafka_err2str(message.err);
}

// "line 3", or "lines 3-5, 9".
std::string LinesText(const std::vector<int64_t>& lines) {
  constexpr size_t kRangesMax = 20;
  std::string text = lines.size() == 1 ? "line " : "lines ";
  for (size_t first = 0, ranges = 0; first < lines.size(); ++ranges) {
    if (ranges == kRangesMax) return std::format("{} and {} more up to {}", text, lines.size() - first, lines.back());
    size_t last = first;
    while (last + 1 < lines.size() && lines[last + 1] == lines[last] + 1) ++last;
    text += (first == 0 ? "" : ", ") + std::to_string(lines[first]);
    if (last != first) text += std::format("-{}", lines[last]);
    first = last + 1;
  }
  return text;
}

}  // namespace

void DeliveryLedger::OnReport(rd_kafka_t* /*client*/, const rd_kafka_message_t* message, void* ledger) {
  static_cast<DeliveryLedger*>(ledger)->Report(*message);
}

void* DeliveryLedger::NextTag() const { return std::bit_cast<void*>(queued_ + 1); }

void DeliveryLedger::Queued(int64_t line) {
  if (awaited_.empty()) waiting_since_ = std::chrono::steady_clock::now();
  awaited_.insert(++queued_);
  lines_[queued_] = line;
}

void DeliveryLedger::Report(const rd_kafka_message_t& message) {
  const auto number = std::bit_cast<int64_t>(message._private);
  if (awaited_.erase(number) == 0) return;
  if (awaited_.empty() || number < *awaited_.begin()) waiting_since_ = std::chrono::steady_clock::now();
  if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++delivered_;
    lines_.erase(number);
    return;
  }
  failed_[number] = FateOf(message);
  if (IsInvalidBatch(message.err)) KeepRejected(message, number);
}

// Reports do not say where a batch ends, so this keeps as much as a batch can have.
void DeliveryLedger::KeepRejected(const rd_kafka_message_t& message, int64_t number) {
  if (rejected_.empty()) rejected_partition_ = message.partition;
  if (message.partition != rejected_partition_) return;
  rejected_bytes_ += message.key_len + message.len;
  if (!rejected_.empty() && (rejected_bytes_ > kProducedBatchBytes || rejected_.size() == kProducedBatchRecords))
    return;
  rejected_.push_back(RecordOf(message));
  rejected_.back().offset = number;
}

void DeliveryLedger::StopWaiting() {
  for (const int64_t number : std::exchange(awaited_, {}))
    failed_[number] = "not confirmed: no broker answered in time";
}

void DeliveryLedger::AskForReason(const Globals& globals, const std::string& topic) {
  if (rejected_.empty()) return;
  try {
    AppendRecords(globals, KafkaCluster(globals), {topic, rejected_partition_}, rejected_, Timestamps::kKept);
    for (const OwnedRecord& record : rejected_) failed_.erase(record.offset);
    delivered_ += std::ssize(rejected_);
  } catch (const RecordsRefused& refused) {
    const bool names_line = refused.index >= 0 && refused.index < std::ssize(rejected_);
    reason_ =
        (names_line ? LinesText({lines_.at(rejected_[refused.index].offset)}) : "the broker") + ": " + refused.what();
  } catch (const Failure& failure) {
    for (const OwnedRecord& record : rejected_)
      failed_[record.offset] = std::string("rejected as invalid, sent again, and not confirmed: ") + failure.what();
  }
}

std::vector<std::string> DeliveryLedger::Failures() const {
  std::map<std::string, std::vector<int64_t>> lines_by_fate;
  for (const auto& [number, fate] : failed_) {
    std::vector<int64_t>& lines = lines_by_fate[fate];
    if (lines.empty() || lines.back() != lines_.at(number)) lines.push_back(lines_.at(number));
  }
  std::vector<std::string> sentences;
  sentences.reserve(lines_by_fate.size() + 1);
  for (const auto& [fate, lines] : lines_by_fate) sentences.push_back(LinesText(lines) + " " + fate);
  if (!reason_.empty()) sentences.push_back(reason_);
  return sentences;
}

}  // namespace chronik::ctl
