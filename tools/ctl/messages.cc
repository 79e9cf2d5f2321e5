// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/messages.h"

#include <algorithm>
#include <deque>
#include <iostream>
#include <map>
#include <optional>
#include <set>

#include "kernel/base/printable.h"
#include "tools/ctl/kafka.h"
#include "tools/ctl/message_json.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

// --- produce

struct Delivered {
  int64_t count = 0;
  int64_t failed = 0;
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;  // the first
};

void OnDelivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto* const delivered = static_cast<Delivered*>(opaque);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++delivered->count;
  } else if (++delivered->failed == 1) {
    delivered->error = message->err;
  }
}

void Send(const Client& client, const ProduceOptions& options, const std::string& line, int64_t number) {
  const size_t split = options.key_separator.empty() ? std::string::npos : line.find(options.key_separator);
  if (!options.key_separator.empty() && split == std::string::npos)
    throw Failure(kUsage, "line " + std::to_string(number) + " has no '" + options.key_separator + "'");
  std::string_view key;
  std::string_view value = line;
  if (split != std::string::npos) {
    key = value.substr(0, split);
    value = value.substr(split + options.key_separator.size());
  }
  const char* const key_data = split == std::string::npos ? nullptr : key.data();
  for (;;) {
    const auto error = rd_kafka_producev(
        client.get(), RD_KAFKA_V_TOPIC(options.topic.c_str()), RD_KAFKA_V_PARTITION(options.partition),
        RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_VALUE(const_cast<char*>(value.data()), value.size()),
        RD_KAFKA_V_KEY(key_data, key.size()), RD_KAFKA_V_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return;
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) ThrowKafka(error, rd_kafka_err2str(error));
    rd_kafka_poll(client.get(), 100);
  }
}

// Returns false, and sends nothing, if the message is of another topic.
bool SendWhole(const Client& client, const ProduceOptions& options, InputMessage message) {
  if (message.topic.value_or(options.topic) != options.topic) return false;
  const auto data = [](std::optional<std::string>& bytes) { return bytes ? bytes->data() : nullptr; };
  const auto size = [](const std::optional<std::string>& bytes) { return bytes ? bytes->size() : 0; };
  OwnedRecord& record = message.record;
  const int32_t partition = options.partition >= 0 ? options.partition : message.partition;
  for (;;) {
    rd_kafka_headers_t* const headers = rd_kafka_headers_new(record.headers.size());
    for (auto& [name, value] : record.headers)
      rd_kafka_header_add(headers, name.data(), std::ssize(name), data(value), static_cast<ssize_t>(size(value)));
    const auto error = rd_kafka_producev(
        client.get(), RD_KAFKA_V_TOPIC(options.topic.c_str()), RD_KAFKA_V_PARTITION(partition),
        RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_VALUE(data(record.value), size(record.value)),
        RD_KAFKA_V_KEY(data(record.key), size(record.key)), RD_KAFKA_V_TIMESTAMP(message.timestamp_ms),
        RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return true;  // librdkafka owns the headers now
    rd_kafka_headers_destroy(headers);
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) ThrowKafka(error, rd_kafka_err2str(error));
    rd_kafka_poll(client.get(), 100);
  }
}

// A message that is queued while librdkafka raises a fatal error would otherwise wait for its timeout.
void AwaitDeliveries(const Client& client, int timeout_ms) {
  constexpr int kSliceMs = 100;
  for (int waited = 0; waited < timeout_ms; waited += kSliceMs) {
    if (rd_kafka_flush(client.get(), kSliceMs) == RD_KAFKA_RESP_ERR_NO_ERROR) return;
    if (char cause[1]; rd_kafka_fatal_error(client.get(), cause, sizeof cause) != RD_KAFKA_RESP_ERR_NO_ERROR)
      rd_kafka_purge(client.get(), RD_KAFKA_PURGE_F_QUEUE);
  }
}

// --- consume

using TopicHandle = std::unique_ptr<rd_kafka_topic_t, Destroyer<rd_kafka_topic_t, rd_kafka_topic_destroy>>;
using Message = std::unique_ptr<rd_kafka_message_t, Destroyer<rd_kafka_message_t, rd_kafka_message_destroy>>;

std::set<int32_t> PartitionsToRead(const Globals& globals, const Client& client, const ConsumeOptions& options) {
  const Metadata metadata = ReadMetadata(globals, client);
  const rd_kafka_metadata_topic_t& topic = FindTopic(globals, metadata, options.topic);
  std::set<int32_t> wanted(options.partitions.begin(), options.partitions.end());
  for (const int32_t partition : wanted) {
    if (partition >= topic.partition_cnt)
      throw Failure(kNotFound, "topic '" + options.topic + "' has no partition " + std::to_string(partition));
  }
  for (int32_t i = 0; options.partitions.empty() && i < topic.partition_cnt; ++i) wanted.insert(i);
  return wanted;
}

// Fetches partitions into one queue. It uses librdkafka's simple consumer, because the other one needs a group id, and
// looking for that group's coordinator would create __consumer_offsets.
class PartitionReader {
 public:
  PartitionReader(const Client& client, const std::string& topic)
      : topic_(rd_kafka_topic_new(client.get(), topic.c_str(), nullptr)), queue_(rd_kafka_queue_new(client.get())) {}
  ~PartitionReader() {
    for (const int32_t partition : started_) rd_kafka_consume_stop(topic_.get(), partition);
  }
  PartitionReader(const PartitionReader&) = delete;
  PartitionReader& operator=(const PartitionReader&) = delete;

  void Start(int32_t partition, int64_t offset) {
    if (!topic_ || rd_kafka_consume_start_queue(topic_.get(), partition, offset, queue_.get()) != 0)
      ThrowKafka(rd_kafka_last_error(), rd_kafka_err2str(rd_kafka_last_error()));
    started_.push_back(partition);
  }
  Message Next(int timeout_ms) const { return Message(rd_kafka_consume_queue(queue_.get(), timeout_ms)); }

 private:
  const TopicHandle topic_;
  const Queue queue_;
  std::vector<int32_t> started_;
};

Client MakeConsumer(const Globals& globals) {
  return MakeClient(globals, RD_KAFKA_CONSUMER,
                    {{"topic.enable.auto.commit", "false"},
                     {"auto.offset.reset", "error"},
                     {"enable.partition.eof", "true"},
                     {"fetch.wait.max.ms", "100"}});
}

// Markers, aborted transactions and compaction leave offsets without a message, so the window grows until it has
// enough.
int64_t StartOfLast(const Globals& globals, const ConsumeOptions& options, int32_t partition, int64_t first,
                    int64_t end) {
  for (int64_t window = options.last; window < end - first; window *= 8) {
    const Client client = MakeConsumer(globals);
    PartitionReader reader(client, options.topic);
    // The last round reads from the beginning.
    reader.Start(partition, window * 8 >= end - first ? first : end - window);
    std::deque<int64_t> offsets;
    while (offsets.empty() || offsets.back() + 1 < end) {
      const Message message = reader.Next(globals.timeout_s * 1000);
      if (!message) throw Failure(kNotReachable, "nothing came for " + std::to_string(globals.timeout_s) + " s");
      if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) break;
      if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) ThrowKafka(message->err, rd_kafka_message_errstr(message.get()));
      offsets.push_back(message->offset);
      if (std::ssize(offsets) > options.last) offsets.pop_front();
    }
    if (std::ssize(offsets) == options.last) return offsets.front();
  }
  return first;
}

std::map<int32_t, int64_t> StartsOf(const Globals& globals, const ConsumeOptions& options,
                                    const std::set<int32_t>& numbers) {
  std::map<int32_t, int64_t> starts;
  for (const int32_t number : numbers)
    starts[number] = options.from == "end" ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
  if (options.last == 0 && (options.from == "beginning" || options.from == "end")) return starts;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    const auto partitions = cluster.Partitions(options.topic, {numbers.begin(), numbers.end()});
    for (const auto& [partition, offset] : ResolvePosition(cluster, partitions, "--from", options.from))
      starts[partition.second] = offset;
    if (options.last == 0) return kOk;
    for (const auto& [partition, end] : ResolvePosition(cluster, partitions, "--last", "end"))
      starts[partition.second] = StartOfLast(globals, options, partition.second, starts[partition.second], end);
    return kOk;
  });
  return starts;
}

// librdkafka reports a partition's end only after an empty fetch, which a busy partition never has. So reading also
// ends at the high watermark that was known at the partition's first message, which `ends` keeps.
bool IsBeyondFirstEnd(const Client& client, const rd_kafka_message_t& message, std::map<int32_t, int64_t>& ends) {
  const auto [end, first] = ends.try_emplace(message.partition, INT64_MAX);
  if (first) {
    int64_t low = 0;
    int64_t high = 0;
    rd_kafka_get_watermark_offsets(client.get(), rd_kafka_topic_name(message.rkt), message.partition, &low, &high);
    if (high > message.offset) end->second = high;
  }
  return message.offset >= end->second;
}

void Print(const Globals& globals, const ConsumeOptions& options, const rd_kafka_message_t& message) {
  if (globals.json()) return PrintJsonLine(MessageToJson(message));
  const auto text = [](const void* data, size_t size) {
    return data == nullptr ? std::optional<std::string_view>() : std::string_view(static_cast<const char*>(data), size);
  };
  const auto key = text(message.key, message.key_len);
  const auto value = text(message.payload, message.len);
  if (!options.full) {
    if (options.keys) std::cout << key.value_or("") << "\t";
    std::cout << value.value_or("") << "\n";
    return;
  }
  const auto shown = [](std::optional<std::string_view> bytes) { return bytes ? Printable(*bytes) : "(null)"; };
  std::string header_lines;
  rd_kafka_headers_t* headers = nullptr;
  rd_kafka_message_headers(&message, &headers);
  const char* name = nullptr;
  const void* data = nullptr;
  for (size_t i = 0, size = 0; headers != nullptr && rd_kafka_header_get_all(headers, i, &name, &data, &size) == 0;
       ++i) {
    header_lines += "  header  " + shown(name) + "=" + shown(text(data, size)) + "\n";
  }
  std::cout << "partition " << message.partition << ", offset " << message.offset << ", "
            << TimestampText(rd_kafka_message_timestamp(&message, nullptr)) << "\n"
            << header_lines << "  key     " << shown(key) << "\n  value   " << shown(value) << "\n";
}

}  // namespace

int Produce(const Globals& globals, const ProduceOptions& options) {
  Delivered delivered;
  std::map<std::string, std::string> config = {{"acks", options.acks},
                                               {"message.timeout.ms", std::to_string(globals.timeout_s * 1000)}};
  if (options.acks == "all") config["enable.idempotence"] = "true";
  if (options.json) config["message.max.bytes"] = "1000000000";  // leaves the limit to the topic
  const Client client = MakeClient(globals, RD_KAFKA_PRODUCER, std::move(config), &delivered, &OnDelivered);
  const Metadata metadata = ReadMetadata(globals, client);
  if (options.partition >= FindTopic(globals, metadata, options.topic).partition_cnt)
    throw Failure(kNotFound, "topic '" + options.topic + "' has no partition " + std::to_string(options.partition));
  std::optional<Failure> refused;  // a line; those before it are delivered
  try {
    std::string line;
    int64_t skipped = 0;
    for (int64_t number = 1; delivered.failed == 0 && std::getline(std::cin, line); ++number) {
      if (!options.json) {
        Send(client, options, line, number);
      } else if (!SendWhole(client, options, MessageFromJson(line, number))) {
        ++skipped;
      }
      rd_kafka_poll(client.get(), 0);
    }
    if (skipped > 0) std::cerr << skipped << " records of other topics are skipped\n";
  } catch (const Failure& failure) {
    refused.emplace(failure);
  }
  AwaitDeliveries(client, globals.timeout_s * 1000 + 5000);
  if (globals.json()) {
    Json::Value out;
    out["delivered"] = Json::Int64(delivered.count);
    out["failed"] = Json::Int64(delivered.failed);
    PrintJson(out);
  } else {
    std::cout << delivered.count << " messages delivered\n";
  }
  // A denied InitProducerId is fatal, and the messages then fail with an error that does not give the cause.
  if (char cause[512] = ""; rd_kafka_fatal_error(client.get(), cause, sizeof cause) != RD_KAFKA_RESP_ERR_NO_ERROR)
    throw Failure(kFailed, "cannot produce to topic '" + options.topic + "': " + cause);
  if (refused) throw Failure(*refused);
  if (delivered.failed == 0) return kOk;
  // Not in time is kFailed here, too: brokers were there, and what was delivered is.
  throw Failure(kFailed, std::to_string(delivered.failed) + " messages failed: " + rd_kafka_err2str(delivered.error));
}

int Consume(const Globals& globals, const ConsumeOptions& options) {
  const Client client = MakeConsumer(globals);
  std::set<int32_t> unfinished = PartitionsToRead(globals, client, options);
  PartitionReader reader(client, options.topic);
  for (const auto& [partition, start] : StartsOf(globals, options, unfinished)) reader.Start(partition, start);
  std::map<int32_t, int64_t> ends;
  int64_t count = 0;
  while ((options.follow || !unfinished.empty()) && (options.count == 0 || count < options.count)) {
    const Message message = reader.Next(globals.timeout_s * 1000);
    if (!message) {
      if (options.follow) continue;
      throw Failure(kNotReachable, "nothing came for " + std::to_string(globals.timeout_s) + " s");
    }
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      unfinished.erase(message->partition);
      FlushOutput();
    } else if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      ThrowKafka(message->err, rd_kafka_message_errstr(message.get()));
    } else if (!options.follow && IsBeyondFirstEnd(client, *message, ends)) {
      unfinished.erase(message->partition);
    } else {
      Print(globals, options, *message);
      if (!std::cout) FlushOutput();
      ++count;
    }
  }
  return kOk;
}

}  // namespace chronik::ctl
