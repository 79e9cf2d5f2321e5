// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/dead_letters.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/queue_config.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"
#include "tools/ctl/bytes_text.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"
#include "tools/ctl/record_client.h"

namespace chronik::ctl {
namespace {

constexpr std::string_view kLetterHeaderPrefix = "__dlq.errors.";
constexpr int32_t kLetterPageBytes = 256 << 10;

struct DeadLetter {
  TopicPartition source;
  OwnedRecord job;  // with its offset in `source`, and its own headers
  int64_t deliveries = 0;
  std::string reason;

  std::string place() const {
    return Printable(source.first) + "-" + std::to_string(source.second) + "@" + std::to_string(job.offset);
  }
};

struct LetterPage {
  TopicPartition partition;
  int64_t next = 0;
  std::vector<DeadLetter> letters;
};

std::string RedriveGroup(const std::string& group) { return group + ".redrive"; }

// Several queues may share a dead-letter topic. The broker's headers come last, so they override those of the job.
std::optional<DeadLetter> ParseLetter(OwnedRecord record, const std::string& group) {
  std::map<std::string, std::string> facts;
  for (const auto& [name, value] : record.headers) {
    if (name.starts_with(kLetterHeaderPrefix)) facts[name.substr(kLetterHeaderPrefix.size())] = value.value_or("");
  }
  const auto partition = metadata::ParseConfigInteger(facts["partition"]);
  const auto offset = metadata::ParseConfigInteger(facts["offset"]);
  if (facts["group"] != group || !partition || !offset) return std::nullopt;
  std::erase_if(record.headers, [](const auto& header) { return header.first.starts_with(kLetterHeaderPrefix); });
  record.offset = *offset;
  return DeadLetter{{facts["topic"], static_cast<int32_t>(*partition)},
                    std::move(record),
                    metadata::ParseConfigInteger(facts["delivery.count"]).value_or(0),
                    facts["message"]};
}

// Stops at the ends that the topic has now, because a job that is sent back may fail again at once.
void ReadLetters(const Globals& globals, const std::string& group, bool all,
                 const std::function<void(const LetterPage&)>& visit) {
  const std::string topic = ReadQueueConfigs(globals, group)[kDeadLetterTopicConfig];
  if (topic.empty()) throw Failure(kNotFound, "queue '" + group + "' has no " + kDeadLetterTopicConfig);
  std::map<TopicPartition, int64_t> starts;
  std::map<TopicPartition, int64_t> ends;
  std::map<TopicPartition, int64_t> redriven;
  const KafkaCluster cluster(globals);
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    starts = ResolvePosition(current, current.Partitions(topic), "", "beginning");
    ends = ResolvePosition(current, current.Partitions(topic), "", "end");
    if (const auto known = all ? std::nullopt : FindGroupIfAny(current, RedriveGroup(group)))
      redriven = CommittedOffsets(current, *known);
    return kOk;
  });
  for (const auto& [partition, end] : ends) {
    for (int64_t next = std::max(starts[partition], redriven[partition]); next < end;) {
      RecordPage read = FetchRecords(globals, cluster, partition, next, kLetterPageBytes);
      if (read.next == next)
        throw Failure(kFailed, "offset " + std::to_string(next) + " of '" + topic + "' was deleted meanwhile");
      next = std::min(read.next, end);
      LetterPage page{partition, next, {}};
      for (OwnedRecord& record : read.records) {
        if (record.offset >= end) break;
        if (auto letter = ParseLetter(std::move(record), group)) page.letters.push_back(*std::move(letter));
      }
      visit(page);
    }
  }
}

void PrintLetter(const Globals& globals, const DeadLetter& letter) {
  if (!globals.json()) {
    std::cout << letter.place() << "\tdelivery " << letter.deliveries << "\t" << Printable(letter.reason) << "\t"
              << Printable(letter.job.value.value_or("(no copy)")) << "\n";
    return;
  }
  Json::Value out;
  out["topic"] = letter.source.first;
  out["partition"] = letter.source.second;
  out["offset"] = Json::Int64(letter.job.offset);
  out["deliveries"] = Json::Int64(letter.deliveries);
  out["reason"] = letter.reason;
  PutBytes(&out, "key", letter.job.key);
  PutBytes(&out, "value", letter.job.value);
  PrintJsonLine(out);
}

// A letter without a value may have no copy, so its job is read from the queue's topic.
std::optional<OwnedRecord> JobOf(const Globals& globals, const KafkaCluster& cluster, const DeadLetter& letter) {
  if (letter.job.value) return letter.job;
  const RecordPage page = FetchRecords(globals, cluster, letter.source, letter.job.offset, 1);
  if (page.records.empty() || page.records.front().offset != letter.job.offset) return std::nullopt;
  return page.records.front();
}

}  // namespace

int QueueDeadLetters(const Globals& globals, const std::string& group, bool all) {
  ReadLetters(globals, group, all, [&](const LetterPage& page) {
    for (const DeadLetter& letter : page.letters) PrintLetter(globals, letter);
    FlushOutput();
  });
  return kOk;
}

// Any producer to the dead-letter topic can write a letter, so jobs go only to partitions that the queue consumes.
int QueueRedrive(const Globals& globals, const std::string& group, bool execute) {
  const KafkaCluster cluster(globals);
  std::map<TopicPartition, int64_t> consumed;
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    consumed = CommittedOffsets(current, FindQueue(current, group));
    return kOk;
  });
  Json::UInt64 found = 0;
  Json::UInt64 skipped = 0;
  ReadLetters(globals, group, false, [&](const LetterPage& page) {
    std::map<TopicPartition, std::vector<OwnedRecord>> jobs;
    for (const DeadLetter& letter : page.letters) {
      if (auto job = consumed.contains(letter.source) ? JobOf(globals, cluster, letter) : std::nullopt) {
        jobs[letter.source].push_back(*std::move(job));
        ++found;
      } else {
        std::cerr << "chronikctl: skipping " << letter.place() << ", which the queue's topics do not have\n";
        ++skipped;
      }
    }
    if (!execute) return;
    for (const auto& [partition, some] : jobs) AppendRecords(globals, cluster, partition, some);
    CommitOffsets(globals, RedriveGroup(group), {{page.partition, page.next}});
  });
  Json::Value out;
  out["group"] = group;
  out["executed"] = execute;
  out["jobs"] = found;
  out["skipped"] = skipped;
  return PrintOutcome(globals, out,
                      std::to_string(found) + (execute ? " jobs sent back" : " jobs to send back; --execute does it"));
}

}  // namespace chronik::ctl
