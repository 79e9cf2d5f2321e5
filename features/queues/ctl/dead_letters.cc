// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/dead_letters.h"

#include <algorithm>
#include <format>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "features/queues/ctl/queue_config.h"
#include "features/queues/ctl/rights.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"
#include "tools/ctl/bytes_text.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"
#include "tools/ctl/record_client.h"

namespace chronik::ctl {
namespace {

constexpr std::string_view kLetterHeaderPrefix = "__dlq.errors.";
constexpr int32_t kLetterPageBytes = 256 << 10;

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
  const int64_t own_offset = std::exchange(record.offset, *offset);
  return DeadLetter{{facts["topic"], static_cast<int32_t>(*partition)},
                    std::move(record),
                    metadata::ParseConfigInteger(facts["delivery.count"]).value_or(0),
                    facts["message"],
                    own_offset};
}

std::map<TopicPartition, int64_t> RedrivePosition(const Globals& globals, const KafkaCluster& cluster,
                                                  const std::string& group) {
  const std::string id = RedriveGroup(group);
  // A listing hides the groups that the client may not describe, and all letters would then look new.
  Needing("describe", [&] { CoordinatorOf(globals, id); });
  const auto known = FindGroupIfAny(cluster, id);
  return known && known->type != "share" ? CommittedOffsets(cluster, *known) : std::map<TopicPartition, int64_t>();
}

bool NamesItsQueue(const OwnedRecord& record) {
  return std::ranges::any_of(record.headers, [](const auto& header) {
    return header.first.starts_with(kLetterHeaderPrefix) && header.first.substr(kLetterHeaderPrefix.size()) == "group";
  });
}

void PrintLetter(const Globals& globals, const DeadLetter& letter) {
  if (!globals.json()) {
    std::println(std::cout, "{}\tdelivery {}\t{}\t{}", letter.place(), letter.deliveries, Printable(letter.reason),
                 Printable(letter.job.value.value_or("(no copy)")));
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

}  // namespace

std::string DeadLetterTopicOf(const Globals& globals, const std::string& group) {
  std::string topic = ReadQueueConfigs(globals, group)[kDeadLetterTopicConfig];
  if (topic.empty()) throw Failure(kNotFound, std::format("queue '{}' has no {}", group, kDeadLetterTopicConfig));
  return topic;
}

// Stops at the ends that the topic has now, because a job that is sent back may fail again at once.
void ReadLetters(const Globals& globals, const std::string& group, const std::string& topic, bool all,
                 const std::function<void(const LetterPage&)>& visit) {
  std::map<TopicPartition, int64_t> starts;
  std::map<TopicPartition, int64_t> ends;
  std::map<TopicPartition, int64_t> redriven;
  const KafkaCluster cluster(globals);
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    const auto partitions = Needing("read", [&] { return current.Partitions(topic); });
    starts = ResolvePosition(current, partitions, "", "beginning");
    ends = ResolvePosition(current, partitions, "", "end");
    if (!all) redriven = RedrivePosition(globals, current, group);
    return kOk;
  });
  int64_t strangers = 0;
  for (const auto& [partition, end] : ends) {
    if (redriven.contains(partition) && redriven[partition] < starts[partition])
      Warn(std::format("offsets {} to {} of {}-{} were deleted before a redrive read them", redriven[partition],
                       starts[partition] - 1, topic, partition.second));
    for (int64_t next = std::max(starts[partition], redriven[partition]); next < end;) {
      LetterPage page{partition, next, next, {}};
      RecordPage read =
          Needing("read", [&] { return FetchRecords(globals, cluster, page.partition, next, kLetterPageBytes); });
      if (read.next == next)
        throw Failure(kFailed, std::format("offset {} of '{}' was deleted meanwhile", next, topic));
      page.next = next = std::min(read.next, end);
      for (OwnedRecord& record : read.records) {
        if (record.offset >= end) break;
        if (!NamesItsQueue(record)) ++strangers;
        if (auto letter = ParseLetter(std::move(record), group)) page.letters.push_back(*std::move(letter));
      }
      visit(page);
    }
  }
  if (strangers > 0) Warn(std::format("{} records of '{}' are no dead letters, and are left out", strangers, topic));
}

int QueueDeadLetters(const Globals& globals, const std::string& group, bool all) {
  ReadLetters(globals, group, DeadLetterTopicOf(globals, group), all, [&](const LetterPage& page) {
    for (const DeadLetter& letter : page.letters) PrintLetter(globals, letter);
    FlushOutput();
  });
  return kOk;
}

}  // namespace chronik::ctl
