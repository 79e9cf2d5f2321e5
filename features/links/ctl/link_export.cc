// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_export.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <optional>

#include "features/links/ctl/link_cursor.h"
#include "features/links/ctl/link_status.h"
#include "tools/ctl/message_json.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

int64_t HighWatermarkAt(const LinkSide& source, const TopicPartition& partition) {
  auto ends = source.cluster.Offsets({partition}, kLatest);
  const bool known = !ends.empty() || WaitUntil({true, source.globals.timeout_s}, [&] {
    ends = ReadAnyCluster(source.globals).Offsets({partition}, kLatest);
    return !ends.empty();
  });
  if (!known) throw Failure(kNotReachable, "no leader at the source tells the end offset");
  return ends.begin()->second;
}

// Compares the last records before the cut that both sides still have.
bool HasDiverged(const LinkSide& source, const LinkSide& here, const TopicPartition& partition, int64_t cut) {
  constexpr int64_t kComparedOffsets = 100;
  if (HighWatermarkAt(source, partition) < cut) return true;
  if (cut == 0 || partition.second >= here.PartitionCount(partition.first)) return false;
  LinkCursor theirs(source.reader, partition, source.globals.timeout_s);
  LinkCursor ours(here.reader, partition, here.globals.timeout_s);
  const int64_t from = std::max({cut - kComparedOffsets, theirs.Bounds().first, ours.Bounds().first});
  if (from >= cut) return false;
  const ComparedLog log = theirs.Start(from);
  const ComparedLog copy = ours.Start(from);
  std::optional<ComparedRecord> own = copy.next();
  for (auto record = log.next(); record && record->offset < cut; record = log.next()) {
    while (own && own->offset < record->offset) own = copy.next();
    if (own && own->offset == record->offset && own != record) return true;
  }
  return false;
}

// Returns whether the export of the topic is complete.
bool ExportTopic(const LinkSide& source, const LinkSide& here, const std::string& name, const Json::Value& topic) {
  bool complete = true;
  const auto complain = [&](const std::string& subject, const std::string& problem) {
    std::println(std::cerr, "problem: {}", Text(subject + ": " + problem));
    return complete = false;
  };
  if (!topic.isNull() && topic["phase"] != "promoted") return complain(name, "it is not promoted, so it has no cuts");
  if (!topic.isNull() && topic["cuts"].empty())
    return complain(name, "it was promoted before cluster version 4, so its cuts are unknown");
  if (!source.cluster.HasTopic(name)) return complain(name, "the source does not have the topic");
  const auto print = [&name](const rd_kafka_message_t& message) {
    Json::Value line = MessageToJson(message);
    line["topic"] = name;
    PrintJsonLine(line);
    if (!std::cout) FlushOutput();
  };
  uint64_t records = 0;
  for (const TopicPartition& partition : source.cluster.Partitions(name)) {
    const std::string subject = std::format("{}-{}", name, partition.second);
    try {
      const int64_t cut = topic["cuts"][partition.second].asInt64();
      const bool diverged = HasDiverged(source, here, partition, cut);
      if (diverged)
        complain(subject, "the source was truncated or replaced before the cut; exporting all that differs");
      const LeftBehind left = VisitLeftBehind(source, here, partition, diverged ? 0 : cut, print);
      records += left.records;
      if (!left.unread.empty()) complain(subject, left.unread);
    } catch (const Failure& failure) {
      FlushOutput();
      complain(subject, failure.what());
    }
  }
  std::println(std::cerr, "{}: {} records", Text(name), records);
  if (const std::string kept = name + ".left-behind"; source.cluster.HasTopic(kept))
    std::println(std::cerr, "note: a failback has moved records to the source's topic '{}'", Text(kept));
  return complete;
}

}  // namespace

LeftBehind VisitLeftBehind(const LinkSide& source, const LinkSide& here, const TopicPartition& partition, int64_t cut,
                           const std::function<void(const rd_kafka_message_t&)>& visit) {
  LeftBehind left;
  const int64_t high_watermark = HighWatermarkAt(source, partition);
  if (high_watermark <= cut) return left;
  LinkCursor theirs(source.reader, partition, source.globals.timeout_s);
  const auto [start, end] = theirs.Bounds();
  const auto note = [&left](const std::string& reason) { left.unread += (left.unread.empty() ? "" : "; ") + reason; };
  if (start > cut) note(std::format("the source has deleted offsets {} to {}", cut, start - 1));
  if (end < high_watermark)
    note(std::format("an open transaction at the source holds back the records from offset {}", end));

  const bool exists = partition.second < here.PartitionCount(partition.first);
  const int64_t from = std::max(start, cut);
  if (from >= end) return left;
  std::optional<LinkCursor> ours;
  ComparedLog copy;
  std::optional<ComparedRecord> own;
  if (exists && ours.emplace(here.reader, partition, here.globals.timeout_s).Bounds().second > from) {
    copy = ours->Start(from);
    own = copy.next();
  }
  const ComparedLog log = theirs.Start(from);
  int64_t first_gap = from;
  for (auto record = log.next(); record && record->offset < end; record = log.next()) {
    if (record->offset == first_gap) ++first_gap;
    while (own && own->offset < record->offset) own = copy.next();
    if (own == record) continue;
    ++left.records;
    visit(theirs.message());
  }
  // The cursor passes deleted records as it passes markers and compacted ones.
  if (first_gap < end && first_gap < theirs.Bounds().first)
    note(std::format("the source has deleted records from offset {} while they were read", first_gap));
  return left;
}

int ExportLink(const Globals& globals, const LinkSelection& selection) {
  const Json::Value link = GetLink(globals, selection.name);
  const LinkSide source(SourceOptions(globals, link, selection));
  const LinkSide here(globals);
  std::set<std::string> names = SelectedTopics(link, source.cluster, selection);
  if (selection.topics.empty() && link["state"] != "ended")
    std::erase_if(names, [&link](const std::string& name) { return LinkedTopic(link, name)["phase"] != "promoted"; });
  if (names.empty()) throw Failure(kNotFound, "link '" + selection.name + "' has no promoted topic");
  for (const Json::Value& name : link["deleted_topics"])
    std::println(std::cerr, "note: topic '{}' was deleted here with its cuts, and is not exported", Text(name));
  Json::Value incomplete;
  for (const std::string& name : names) {
    if (!ExportTopic(source, here, name, LinkedTopic(link, name))) incomplete.append(name);
  }
  if (!incomplete.empty()) throw Failure(kFailed, "the export may lack records of " + Text(incomplete));
  return kOk;
}

}  // namespace chronik::ctl
