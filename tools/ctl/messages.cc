// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/messages.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <deque>
#include <iostream>
#include <map>
#include <set>

#include "tools/ctl/kafka.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"
#include "tools/ctl/read_progress.h"
#include "tools/ctl/record_printer.h"
#include "tools/ctl/warn_once.h"

namespace chronik::ctl {
namespace {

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
    started_.insert(partition);
  }
  void Stop(int32_t partition) {
    if (started_.erase(partition) != 0) rd_kafka_consume_stop(topic_.get(), partition);
  }
  Message Next(int timeout_ms) const { return Message(rd_kafka_consume_queue(queue_.get(), timeout_ms)); }

 private:
  const TopicHandle topic_;
  const Queue queue_;
  std::set<int32_t> started_;
};

Failure SilenceOf(const std::string& partitions, const Globals& globals) {
  return {kNotReachable, "nothing came for " + std::to_string(globals.timeout_s) + " s from partition " + partitions +
                             "; see `cluster health` and `cluster check`"};
}

// The pause of a quota is no silence of the broker.
bool WasThrottledLately(const Globals& globals, const Client& client) {
  rd_kafka_poll(client.get(), 0);
  return std::chrono::steady_clock::now() < ThrottledUntil(client) + std::chrono::seconds(globals.timeout_s);
}

// As in kcat, --from -N begins with the last N records.
ConsumeOptions WithRelativeStart(ConsumeOptions options) {
  int32_t offset = 0;
  const char* const end = options.from.data() + options.from.size();
  if (std::from_chars(options.from.data(), end, offset).ptr != end || offset >= 0) return options;
  options.last = -int64_t{offset};
  options.from = "beginning";
  return options;
}

bool ReadsCommitted(const ConsumeOptions& options) { return options.isolation != "read_uncommitted"; }

Client MakeConsumer(const Globals& globals, const ConsumeOptions& options) {
  return MakeClient(globals, RD_KAFKA_CONSUMER,
                    {{"topic.enable.auto.commit", "false"},
                     {"auto.offset.reset", "error"},
                     {"isolation.level", ReadsCommitted(options) ? "read_committed" : "read_uncommitted"},
                     {"enable.partition.eof", "true"},
                     {"fetch.wait.max.ms", "100"}});
}

// Markers, aborted transactions and compaction leave offsets without a message, so the window grows until it has
// enough.
int64_t StartOfLast(const Globals& globals, const ConsumeOptions& options, int32_t partition, int64_t first,
                    int64_t end) {
  for (int64_t window = options.last; window < end - first; window *= 8) {
    const Client client = MakeConsumer(globals, options);
    PartitionReader reader(client, options.topic);
    // The last round reads from the beginning.
    reader.Start(partition, window * 8 >= end - first ? first : end - window);
    std::deque<int64_t> offsets;
    while (offsets.empty() || offsets.back() + 1 < end) {
      const Message message = reader.Next(globals.timeout_s * 1000);
      if (!message && WasThrottledLately(globals, client)) continue;
      if (!message) throw SilenceOf(std::to_string(partition), globals);
      if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) break;
      if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) ThrowKafka(message->err, rd_kafka_message_errstr(message.get()));
      if (message->offset >= end) break;
      offsets.push_back(message->offset);
      if (std::ssize(offsets) > options.last) offsets.pop_front();
    }
    if (std::ssize(offsets) == options.last) return offsets.front();
  }
  return first;
}

void ResolveRanges(const Globals& globals, const ConsumeOptions& options, const KafkaCluster& cluster,
                   const std::set<TopicPartition>& partitions, std::map<int32_t, ReadRange>& ranges) {
  const auto starts = ResolvePosition(cluster, partitions, "--from", options.from, Future::kAllowed);
  const auto ends = ResolvePosition(cluster, partitions, "", "end");
  const auto wanted_ends =
      options.until ? ResolvePosition(cluster, partitions, "--until", *options.until, Future::kAllowed) : ends;
  const auto stable_ends = ReadsCommitted(options) ? cluster.Offsets(partitions, kLatest, true) : ends;
  for (const auto& [partition, end] : ends) {
    const std::string name = "partition " + std::to_string(partition.second);
    if (!stable_ends.contains(partition)) throw StaleMetadata(kNotReachable, name + " has no leader");
    ReadRange range{starts.at(partition), std::min(end, wanted_ends.at(partition))};
    if (range.start > end)
      throw Failure(kFailed, name + " ends at offset " + std::to_string(end) + ", before " + options.from);
    if (range.start > range.end) WarnOnce("--until is before --from, so some partitions have nothing to print");
    const int64_t stable_end = stable_ends.at(partition);
    if (options.last > 0)
      range.start = StartOfLast(globals, options, partition.second, range.start, std::min(range.end, stable_end));
    range.held = range.start > stable_end;
    if (options.follow) range.end = INT64_MAX;
    ranges[partition.second] = range;
  }
}

// The simple cases need librdkafka alone, which waits for a partition that has no leader.
std::map<int32_t, ReadRange> RangesOf(const Globals& globals, const ConsumeOptions& options,
                                      const std::set<int32_t>& numbers) {
  std::map<int32_t, ReadRange> ranges;
  if (options.last == 0 && !options.until &&
      (options.from == "beginning" || (options.from == "end" && options.follow))) {
    for (const int32_t number : numbers)
      ranges[number].start = options.from == "end" ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
    return ranges;
  }
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    ResolveRanges(globals, options, cluster, cluster.Partitions(options.topic, {numbers.begin(), numbers.end()}),
                  ranges);
    return kOk;
  });
  return ranges;
}

// Returns whether the message is a record to print.
bool Advance(const Client& client, const ConsumeOptions& options, const rd_kafka_message_t& message,
             ReadProgress& progress) {
  const bool at_end = message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
  if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR && !at_end) ThrowKafka(message.err, rd_kafka_message_errstr(&message));
  if (at_end) FlushOutput();
  if (options.follow) return !at_end;
  if (!progress.Reads(message.partition)) return false;
  int64_t low = 0;
  int64_t high = 0;
  rd_kafka_get_watermark_offsets(client.get(), options.topic.c_str(), message.partition, &low, &high);
  if (at_end || high > message.offset) progress.Limit(message.partition, high);
  if (!at_end) return progress.Take(message.partition, message.offset);
  progress.Stall(message.partition, message.offset, ReadProgress::Clock::now());
  return false;
}

// Returns the partitions and offsets that open transactions hold back, or an empty text.
std::string PrintRanges(const Globals& globals, const ConsumeOptions& options, const Client& client,
                        const std::map<int32_t, ReadRange>& ranges, RecordPrinter& printer) {
  using Clock = ReadProgress::Clock;
  constexpr int kPollMs = 100;
  // A topic that is written in transactions nearly always has an open one, which ends in a moment.
  constexpr std::chrono::seconds kTransactionPatience{2};
  ReadProgress progress(ranges, Clock::now());
  PartitionReader reader(client, options.topic);
  for (const auto& [partition, range] : ranges) {
    if (progress.Reads(partition)) reader.Start(partition, range.start);
  }
  int silent_ms = 0;
  for (int64_t count = 0; !progress.finished() && (options.count == 0 || count < options.count);) {
    const Message message = reader.Next(kPollMs);
    if (!message) {
      FlushOutput();
      if (options.follow) continue;
      if (progress.AllStalledSince(Clock::now() - kTransactionPatience)) return progress.StalledText();
      silent_ms += kPollMs;
      if (silent_ms >= globals.timeout_s * 1000 && !progress.AllStalledSince(Clock::now()) &&
          !WasThrottledLately(globals, client))
        throw SilenceOf(progress.UnfinishedText(), globals);
      continue;
    }
    silent_ms = 0;
    if (Advance(client, options, *message, progress)) {
      printer.Print(*message);
      if (!std::cout) FlushOutput();
      ++count;
    }
    if (!progress.Reads(message->partition)) reader.Stop(message->partition);
  }
  return "";
}

}  // namespace

int Consume(const Globals& globals, const ConsumeOptions& given) {
  const ConsumeOptions options = WithRelativeStart(given);
  RecordPrinter printer(globals, options);
  const Client client = MakeConsumer(globals, options);
  const auto ranges = RangesOf(globals, options, PartitionsToRead(globals, client, options));
  const std::string held = PrintRanges(globals, options, client, ranges, printer);
  FlushOutput();
  if (!held.empty()) {
    const std::string text = "an open transaction holds back records of partition " + held +
                             "; `transaction list` names it, and --isolation read_uncommitted reads past it";
    if (options.isolation.empty()) throw Failure(kFailed, text);
    Warn(text);
  }
  if (printer.undecoded() > 0)
    throw Failure(kFailed, std::to_string(printer.undecoded()) + " keys or values could not be decoded");
  return kOk;
}

}  // namespace chronik::ctl
