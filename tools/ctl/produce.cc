// SPDX-License-Identifier: Apache-2.0
// `chronikctl produce`.
#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <map>
#include <optional>
#include <utility>

#include "kernel/base/shell_word.h"
#include "tools/ctl/delivery_ledger.h"
#include "tools/ctl/input_lines.h"
#include "tools/ctl/kafka.h"
#include "tools/ctl/line_reader.h"
#include "tools/ctl/messages.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

constexpr int kReportPollMs = 100;

std::map<std::string, std::string> ProducerConfig(const ProduceOptions& options) {
  std::map<std::string, std::string> config = {{"acks", options.acks},
                                               {"message.timeout.ms", "0"},          // see LineProducer::Poll
                                               {"message.max.bytes", "1000000000"},  // leaves the limit to the topic
                                               {"batch.size", std::to_string(kProducedBatchBytes)},
                                               {"batch.num.messages", std::to_string(kProducedBatchRecords)}};
  if (options.acks == "all") config["enable.idempotence"] = "true";
  if (options.partitioner == "java") config["partitioner"] = "murmur2_random";
  if (options.partitioner == "fnv1a") config["partitioner"] = "fnv1a_random";
  return config;
}

class LineProducer {
 public:
  LineProducer(const Globals& globals, const ProduceOptions& options)
      : globals_(globals),
        options_(options),
        parser_(options),
        client_(MakeClient(globals, RD_KAFKA_PRODUCER, ProducerConfig(options), &ledger_, &DeliveryLedger::OnReport)) {}

  int Run();

 private:
  // Empty if there is none.
  std::string FatalError() const;
  void Poll(int wait_ms);
  void SendInput();
  void Send(InputMessage message);
  rd_kafka_resp_err_t Enqueue(InputMessage& message) const;
  void AwaitReports();
  int64_t SkippedCount() const;
  std::string SkippedText() const;
  void PrintCounts() const;
  void ThrowIfIncomplete(const std::optional<Failure>& refusal) const;

  const Globals& globals_;
  const ProduceOptions& options_;
  LineReader input_;
  LineParser parser_;
  DeliveryLedger ledger_;
  const Client client_;
  int partitions_ = 0;
  std::map<std::string, int64_t> skipped_;  // the number of records, by topic
};

int LineProducer::Run() {
  const Metadata metadata = ReadMetadata(globals_, client_);
  partitions_ = FindTopic(globals_, metadata, options_.topic).partition_cnt;
  if (options_.partition >= partitions_)
    throw Failure(kNotFound, std::format("topic '{}' has no partition {}", options_.topic, options_.partition));
  std::optional<Failure> refusal;  // of a line; those before it are delivered
  try {
    SendInput();
  } catch (const Failure& failure) {
    refusal.emplace(failure);
  }
  AwaitReports();
  ledger_.AskForReason(globals_, options_.topic);
  // The batch was valid at the second attempt, but the input was left at the first.
  if (!refusal && ledger_.failed() == 0 && !input_.at_end())
    refusal.emplace(kFailed, "a batch was rejected, and stored at the second attempt");
  PrintCounts();
  ThrowIfIncomplete(refusal);
  return kOk;
}

std::string LineProducer::FatalError() const {
  std::string cause(512, '\0');
  if (rd_kafka_fatal_error(client_.get(), cause.data(), cause.size()) == RD_KAFKA_RESP_ERR_NO_ERROR) return "";
  return std::format("cannot produce to topic '{}': {}", options_.topic, cause.substr(0, cause.find('\0')));
}

// A message may queue for any time behind others, or behind a quota. So --timeout limits only the time in which the
// oldest message makes no progress.
void LineProducer::Poll(int wait_ms) {
  rd_kafka_poll(client_.get(), wait_ms);
  const auto since = std::max(ledger_.waiting_since(), ThrottledUntil(client_));
  if (std::chrono::steady_clock::now() > since + std::chrono::seconds(globals_.timeout_s)) ledger_.StopWaiting();
}

void LineProducer::SendInput() {
  while (ledger_.failed() == 0) {
    const std::optional<std::string> line = input_.Next();
    if (!line) break;
    for (InputMessage& message : parser_.Parse(*line, input_.number())) {
      if (const std::string topic = message.topic.value_or(options_.topic); topic == options_.topic) {
        Send(std::move(message));
      } else {
        ++skipped_[topic];
      }
    }
    Poll(0);
  }
  if (parser_.held() > 0) Warn(std::format("{} records of unfinished transactions are left out", parser_.held()));
}

void LineProducer::Send(InputMessage message) {
  const auto not_sent = [this] { return std::format("line {} not sent: ", input_.number()); };
  if (message.partition >= partitions_) {
    throw Failure(kNotFound,
                  std::format("{}topic '{}' has no partition {}{}", not_sent(), options_.topic, message.partition,
                              options_.json ? "; --repartition places records by their keys" : ""));
  }
  rd_kafka_resp_err_t error = Enqueue(message);
  while (error == RD_KAFKA_RESP_ERR__QUEUE_FULL && ledger_.awaits_reports()) {
    Poll(kReportPollMs);
    error = Enqueue(message);
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) ThrowKafka(error, not_sent() + rd_kafka_err2str(error));
  ledger_.Queued(input_.number());
}

rd_kafka_resp_err_t LineProducer::Enqueue(InputMessage& message) const {
  const auto data = [](std::optional<std::string>& bytes) { return bytes ? bytes->data() : nullptr; };
  const auto size = [](const std::optional<std::string>& bytes) { return bytes ? bytes->size() : 0; };
  OwnedRecord& record = message.record;
  rd_kafka_headers_t* const headers = rd_kafka_headers_new(record.headers.size());
  for (auto& [name, value] : record.headers)
    rd_kafka_header_add(headers, name.data(), std::ssize(name), data(value), static_cast<ssize_t>(size(value)));
  const auto error = rd_kafka_producev(
      client_.get(), RD_KAFKA_V_TOPIC(options_.topic.c_str()), RD_KAFKA_V_PARTITION(message.partition),
      RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_VALUE(data(record.value), size(record.value)),
      RD_KAFKA_V_KEY(data(record.key), size(record.key)), RD_KAFKA_V_TIMESTAMP(message.timestamp_ms.value_or(0)),
      RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_OPAQUE(ledger_.NextTag()), RD_KAFKA_V_END);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) rd_kafka_headers_destroy(headers);  // otherwise librdkafka owns them
  return error;
}

void LineProducer::AwaitReports() {
  while (ledger_.awaits_reports()) {
    if (rd_kafka_flush(client_.get(), kReportPollMs) == RD_KAFKA_RESP_ERR_NO_ERROR) break;
    Poll(0);
    // A message that is queued while librdkafka raises a fatal error would otherwise wait for its timeout.
    if (!FatalError().empty()) rd_kafka_purge(client_.get(), RD_KAFKA_PURGE_F_QUEUE);
  }
  ledger_.StopWaiting();
}

int64_t LineProducer::SkippedCount() const {
  int64_t sum = 0;
  for (const auto& [topic, count] : skipped_) sum += count;
  return sum;
}

std::string LineProducer::SkippedText() const {
  std::string text = std::format(
      "{} records of other topics are not stored; --skip-other-topics allows that. To store them, run this command on "
      "the same input for:",
      SkippedCount());
  for (const auto& [topic, count] : skipped_) text += " " + ShellWord(topic);
  return text;
}

void LineProducer::PrintCounts() const {
  const int64_t skipped = SkippedCount();
  if (skipped > 0 && options_.skip_other_topics)
    std::println(std::cerr, "{} records of other topics are skipped", skipped);
  Json::Value out;
  out["delivered"] = Json::Int64{ledger_.delivered()};
  out["failed"] = Json::Int64{ledger_.failed()};
  if (skipped > 0) out["skipped"] = Json::Int64{skipped};
  PrintOutcome(globals_, out, std::format("{} messages delivered", ledger_.delivered()));
}

void LineProducer::ThrowIfIncomplete(const std::optional<Failure>& refusal) const {
  // A denied InitProducerId is fatal, and the messages then fail with an error that does not give the cause.
  std::string text = FatalError();
  // Not in time is kFailed, too: brokers were there, and what was delivered is.
  const ExitCode code = text.empty() && refusal ? refusal->code : kFailed;
  const auto add = [&text](const std::string& sentence) { text += (text.empty() ? "" : "\n  ") + sentence; };
  if (refusal) add(refusal->what());
  if (ledger_.failed() > 0) add(std::format("{} messages failed:", ledger_.failed()));
  for (const std::string& sentence : ledger_.Failures()) add(sentence);
  if (!skipped_.empty() && !options_.skip_other_topics) add(SkippedText());
  if (text.empty()) return;
  if (!input_.at_end() && input_.number() > 0)
    add(std::format("the input after line {} was not read", input_.number()));
  throw Failure(code, text);
}

}  // namespace

int Produce(const Globals& globals, const ProduceOptions& options) { return LineProducer(globals, options).Run(); }

}  // namespace chronik::ctl
