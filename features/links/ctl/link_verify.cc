// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_verify.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <map>
#include <set>
#include <utility>

#include "features/links/ctl/link_cursor.h"
#include "features/links/ctl/link_export.h"
#include "features/links/ctl/link_offsets.h"
#include "features/links/ctl/link_status.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

using StableEnds = std::map<TopicPartition, int64_t>;

std::set<TopicPartition> PartitionsOfTopics(const KafkaCluster& cluster, const std::set<std::string>& topics) {
  std::set<TopicPartition> partitions;
  for (const std::string& name : topics) {
    if (cluster.HasTopic(name)) partitions.merge(cluster.Partitions(name));
  }
  return partitions;
}

StableEnds ReadStableEnds(const KafkaCluster& cluster, const std::set<std::string>& topics) {
  return cluster.Offsets(PartitionsOfTopics(cluster, topics), kLatest, /*read_committed=*/true);
}

// Reads the high watermarks first, so that new records are not taken for held ones.
StableEnds ReadSourceEnds(const KafkaCluster& source, const std::set<std::string>& topics) {
  const auto high_watermarks = source.Offsets(PartitionsOfTopics(source, topics), kLatest);
  StableEnds ends = ReadStableEnds(source, topics);
  for (const auto& [partition, end] : ends) {
    if (high_watermarks.contains(partition) && end < high_watermarks.at(partition))
      Warn(std::format("{}-{} has an open transaction at the source, so the records from offset {} may not be compared",
                       partition.first, partition.second, end));
  }
  return ends;
}

// Waits for the partitions that the link can still bring up to `goals`, and returns its status.
Json::Value AwaitEnds(const Globals& globals, const std::string& name, const std::set<std::string>& topics,
                      const StableEnds& goals, int within_s) {
  Json::Value link;
  WaitUntil({true, within_s}, [&] {
    const KafkaCluster here(globals);
    link = GetLink(globals, name);
    if (link["state"] == "paused" || link["state"] == "ended") return true;
    const StableEnds ends = ReadStableEnds(here, topics);
    return std::ranges::all_of(goals, [&](const auto& goal) {
      const auto& [partition, end] = goal;
      const Json::Value& topic = LinkedTopic(link, partition.first);
      if (topic.isNull()) return here.HasTopic(partition.first);
      return topic["phase"] == "promoted" || topic["stuck"].asBool() ||
             (ends.contains(partition) && ends.at(partition) >= end);
    });
  });
  return link;
}

class LinkVerifier {
 public:
  enum class Scope : uint8_t { kAll, kCopied };

  LinkVerifier(const LinkSide& source, const Globals& here, StableEnds source_ends, Scope scope)
      : source_(source), here_(here), source_ends_(std::move(source_ends)), scope_(scope) {
    for (const char* list : {"partitions", "problems", "notes"}) answer_[list] = Json::arrayValue;
  }

  // `topic` is from the link's status, or null.
  void VerifyTopic(const std::string& name, const Json::Value& topic, bool named) {
    const bool promoted = topic["phase"] == "promoted";
    const int32_t theirs = source_.PartitionCount(name);
    if (promoted && !named && (theirs == 0 || topic["cuts"].empty())) {
      answer_["notes"].append(std::format("promoted topic '{}' is not compared: {}", name,
                                          theirs == 0 ? "the source does not have it" : "its cuts are unknown"));
      return;
    }
    for (const Json::Value& note : topic["notes"]) answer_["notes"].append(name + ": " + note.asString());
    // A promoted topic may have got further partitions here.
    const int32_t ours =
        topic["cuts"].empty() ? topic["partitions"].asInt() : static_cast<int32_t>(topic["cuts"].size());
    const int32_t count = scope_ == Scope::kCopied ? ours : std::max(theirs, ours);
    for (int32_t number = 0; number < count; ++number) {
      Json::Value& row = answer_["partitions"].append({});
      row["topic"] = name;
      row["partition"] = number;
      row["end"] = row["equal_records"] = 0;
      row["difference"] = Json::Value();
      if (number < std::min(theirs, ours)) {
        VerifyPartition({name, number}, topic, row);
      } else {
        NoteDifference(row, std::string(number < theirs ? "the link has not copied" : "the source lacks") +
                                (std::min(theirs, ours) == 0 ? " the topic" : " the partition"));
      }
    }
  }

  void VerifyGroups(Json::Value link, int within_s) {
    StableEnds copied = source_ends_;
    std::erase_if(copied, [&link](const auto& end) {
      const Json::Value& phase = LinkedTopic(link, end.first.first)["phase"];
      return phase != "copying" && phase != "draining";
    });
    if (copied.empty()) return;  // the groups of promoted topics belong to this cluster
    const bool copies_none = link["patterns"]["groups"] == "";
    if (copies_none) link["patterns"]["groups"] = ".*";
    try {
      answer_["groups"] = CompareGroupOffsets(source_.globals, here_.globals, link, copied, copies_none ? 0 : within_s);
      if (answer_["groups"]["differences"].empty()) return;
      code_ = kDamaged;
      if (copies_none)
        answer_["problems"].append(
            "the link copies no groups; select them with `link update --groups`, or verify with --no-groups");
    } catch (const Failure& failure) {
      answer_["problems"].append("group offsets are " + NoteFailure(failure) + "; --no-groups leaves them out");
    }
  }

  int Report() {
    if (answer_["partitions"].empty())
      throw Failure(kNotFound, "the link copies no topic; name a promoted one with --topic");
    answer_["equal"] = code_ == kOk;
    Table table({"TOPIC", "PARTITION", "UP TO", "EQUAL RECORDS", "DIFFERENCE"});
    for (const Json::Value& row : answer_["partitions"])
      table.Add({Text(row["topic"]), Text(row["partition"]), Text(row["end"]), Text(row["equal_records"]),
                 Text(row["difference"])});
    PrintOutcome(here_.globals, answer_, table);
    if (here_.globals.json()) return code_;
    if (answer_.isMember("groups")) PrintGroups(answer_["groups"]);
    std::cout << RemarkLines(answer_);
    return code_;
  }

 private:
  static void PrintGroups(const Json::Value& groups) {
    std::println(std::cout, "group offsets: {} equal, {} different", Text(groups["equal_offsets"]),
                 groups["differences"].size());
    for (const Json::Value& row : groups["differences"])
      std::println(std::cout, "group '{}', {}-{}: {} at the source, {} here", Text(row["group"]), Text(row["topic"]),
                   Text(row["partition"]), Text(row["source_offset"]),
                   row["offset"].isNull() ? "none" : Text(row["offset"]));
    if (!groups["moved"].empty()) std::println(std::cout, "moved groups, not compared: {}", Text(groups["moved"]));
  }

  void VerifyPartition(const TopicPartition& partition, const Json::Value& topic, Json::Value& row) {
    try {
      CompareRecords(partition, topic, row);
      const Json::Value& cut = topic["cuts"][partition.second];
      if (cut.isNull() || scope_ == Scope::kCopied) return;
      const LeftBehind left = VisitLeftBehind(source_, here_, partition, cut.asInt64(), [](const auto&) {});
      row["left_behind"] = Json::UInt64{left.records};
      if (left.records > 0)
        NoteDifference(row,
                       std::format("the cut at offset {} left {} records behind", Text(cut), Text(row["left_behind"])));
      NoteDifference(row, left.unread);
    } catch (const Failure& failure) {
      AddText(row, NoteFailure(failure));
    }
  }

  void CompareRecords(const TopicPartition& partition, const Json::Value& topic, Json::Value& row) {
    LinkCursor source(source_.reader, partition, source_.globals.timeout_s);
    LinkCursor copy(here_.reader, partition, here_.globals.timeout_s);
    // The ends are taken before either side is read, so that both get at least this far.
    const int64_t goal = source_ends_.contains(partition) ? source_ends_.at(partition) : source.Bounds().second;
    const int64_t copy_end = copy.Bounds().second;
    const Json::Value& cut = topic["cuts"][partition.second];
    const int64_t end = cut.isNull() ? copy_end : cut.asInt64();
    const Comparison result = CompareLogs(source.Start(), copy.Start(),
                                          {.end = end,
                                           .compacted = topic["compacted"].asBool(),
                                           .promoted = topic["phase"] == "promoted",
                                           .written_since = copy_end > end});
    row["end"] = Json::Int64{end};
    row["equal_records"] = Json::UInt64{result.equal};
    NoteDifference(row, result.difference);
    if (scope_ == Scope::kAll && cut.isNull() && end < goal)
      NoteDifference(row, std::format("the copy ends at offset {}, the source at {}", end, goal));
  }

  static void AddText(Json::Value& row, const std::string& text) {
    row["difference"] = row["difference"].isNull() ? text : row["difference"].asString() + "; " + text;
  }

  void NoteDifference(Json::Value& row, const std::string& difference) {
    if (difference.empty()) return;
    AddText(row, difference);
    code_ = kDamaged;
  }

  std::string NoteFailure(const Failure& failure) {
    if (code_ == kOk) code_ = failure.code;
    return std::string("not compared: ") + failure.what();
  }

  const LinkSide& source_;
  const LinkSide here_;
  const StableEnds source_ends_;
  const Scope scope_;
  Json::Value answer_;
  ExitCode code_ = kOk;
};

}  // namespace

int VerifyLink(const Globals& globals, const LinkSelection& selection, const VerifyOptions& options) {
  const Json::Value before = GetLink(globals, selection.name);
  const LinkSide source(SourceOptions(globals, before, selection));
  const std::set<std::string> topics = SelectedTopics(before, source.cluster, selection);
  const StableEnds ends = ReadSourceEnds(source.cluster, topics);
  const Json::Value link = AwaitEnds(globals, selection.name, topics, ends, options.within_s);
  LinkVerifier verifier(source, globals, ends, LinkVerifier::Scope::kAll);
  if (!options.skips_groups) verifier.VerifyGroups(link, options.within_s);
  for (const std::string& name : topics) verifier.VerifyTopic(name, LinkedTopic(link, name), !selection.topics.empty());
  const int code = verifier.Report();
  if (code == kDamaged && link["state"] == "paused")
    Warn("the link is paused, so its source may be ahead; --copied compares only the records that it has copied");
  return code;
}

int VerifyCopiedRecords(const Globals& globals, const LinkSelection& selection) {
  const Json::Value link = GetLink(globals, selection.name);
  const LinkSide source(SourceOptions(globals, link, selection));
  LinkVerifier verifier(source, globals, {}, LinkVerifier::Scope::kCopied);
  for (const std::string& name : SelectedTopics(link, source.cluster, selection)) {
    const Json::Value& topic = LinkedTopic(link, name);
    const bool named = !selection.topics.empty();
    if (named && topic.isNull()) throw Failure(kNotFound, "the link has not copied topic '" + name + "'");
    verifier.VerifyTopic(name, topic, named);
  }
  return verifier.Report();
}

}  // namespace chronik::ctl
