// SPDX-License-Identifier: Apache-2.0
#include "features/archive/plan.h"

#include <algorithm>
#include <format>
#include <map>
#include <string>
#include <vector>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/retention_guard.h"
#include "kernel/metadata/storage_class.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

std::string StartConfig(size_t partition) { return std::format("restore.start.{}", partition); }

}  // namespace

Result<metadata::KeptTopicPtr> FindKept(const metadata::MetadataImage& image, const Selection& selection) {
  std::vector<metadata::KeptTopicPtr> found;
  image.kept_topics().ForEach([&](const TopicId& id, const metadata::KeptTopicPtr& kept) {
    if (kept->name == selection.name && (selection.id.empty() || id.ToString() == selection.id)) found.push_back(kept);
  });
  if (found.size() == 1) return found.front();
  if (found.empty()) {
    return Error{
        ErrorCode::kUnknownTopic,
        std::format(
            "the archive keeps no deleted topic '{}'{}; see `chronikctl topic deleted` and archive.keep_deleted{}",
            selection.name, selection.id.empty() ? "" : " with id " + selection.id,
            image.FindTopic(selection.name)
                ? ". To get back deleted records of the topic that exists, restore it with --deleted-records"
                : "")};
  }
  return Error{ErrorCode::kInvalidArgument,
               std::format("{} deleted topics are named '{}'; give the id (--id) that `chronikctl topic deleted` shows",
                           found.size(), selection.name)};
}

Result<metadata::KeptTopicPtr> FindSource(const metadata::MetadataImage& image, const RestoreRequest& request) {
  if (!request.deleted_records) return FindKept(image, request.topic);
  const auto& [name, id] = request.topic;
  const metadata::TopicPtr topic = image.FindTopic(name);
  if (!topic || metadata::TopicLinkOf(topic->configs).restores() || (!id.empty() && id != topic->id.ToString()))
    return FindKept(image, request.topic);
  if (id.empty() && metadata::IsNameKept(image, name)) {
    return Error{ErrorCode::kInvalidArgument,
                 std::format("both a deleted topic and one that exists are named '{}'; give the id (--id) that "
                             "`chronikctl topic deleted` shows, or {} for the one that exists",
                             name, topic->id.ToString())};
  }
  if (metadata::IsInternalTopic(topic->name))
    return Error{ErrorCode::kInvalidTopicName, "'" + topic->name + "' is an internal topic"};
  return metadata::AsRestoreSource(*topic);
}

Result<metadata::TopicPtr> FindDeletable(const metadata::MetadataImage& image, const model::Settings& settings,
                                         const std::string& name) {
  const metadata::TopicPtr topic = image.FindTopic(name);
  if (!topic) return Error{ErrorCode::kUnknownTopic, "there is no topic '" + name + "'"};
  if (metadata::IsInternalTopic(name))
    return Error{ErrorCode::kInvalidTopicName, "'" + name + "' is an internal topic"};
  if (!metadata::MayDeleteTopics(image, settings.static_configs))
    return Error{ErrorCode::kPolicyViolation, "delete.topic.enable is false"};
  return topic;
}

// A link goes on writing to its copy, whose last records and open transactions are those of the source.
Status CheckArchived(const metadata::Topic& topic, const Reports& reports) {
  const metadata::TopicSettings settings = metadata::SettingsOf(topic.configs);
  const auto refuse = [&topic](const std::string& why) {
    return Error{ErrorCode::kPolicyViolation,
                 std::format("archive.keep_deleted cannot keep topic '{}', because {}; try again later, or run "
                             "`chronikctl topic delete --accept-loss`",
                             topic.name, why)};
  };
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const std::string partition = std::format("partition {}", i);
    if (!reports.by_group.contains(topic.partitions[i].group)) return refuse(partition + " has no leader");
    if (IsReadOnly(settings.link)) continue;
    const Report report = reports.Of(topic.partitions[i].group);
    if (!report.open_transactions.empty() && !settings.left_behind) {
      return refuse(std::format(
          "producer {} has a transaction open in {} that no coordinator aborts (see `chronikctl transaction list`)",
          report.open_transactions.begin()->value, partition));
    }
    if (report.has_only_copy)
      return refuse(std::format("the archive lacks records of {} ({})", partition, report.problem));
  }
  return {};
}

// The producers of a read-only topic are those of another cluster.
std::set<ProducerId> TransactionsToAbort(const metadata::Topic& topic, const Reports& reports) {
  std::set<ProducerId> producers;
  if (IsReadOnly(metadata::SettingsOf(topic.configs).link)) return producers;
  for (const auto& [group, report] : reports.by_group)
    producers.insert(report.open_transactions.begin(), report.open_transactions.end());
  return producers;
}

// An earlier deletion may have failed after it had left its notes.
metadata::SetTopicConfigs NotesFor(const metadata::Topic& topic, const Reports& reports, metadata::ConfigMap offsets) {
  metadata::SetTopicConfigs notes{.id = topic.id, .set = std::move(offsets), .remove = {}};
  for (const auto& [group, report] : reports.by_group) {
    if (!report.origin.empty()) notes.set[kInheritedFromConfig] = report.origin;
  }
  for (const auto& [name, value] : topic.configs) {
    if ((IsGroupOffsetsConfig(name) || name == kInheritedFromConfig) && !notes.set.contains(name))
      notes.remove.push_back(name);
  }
  return notes;
}

GroupOffsets CappedAt(const std::map<PartitionId, Offset>& ends, GroupOffsets offsets) {
  std::erase_if(offsets, [&ends](const GroupOffset& one) { return !ends.contains(one.partition); });
  for (GroupOffset& one : offsets) one.offset = std::min(one.offset, ends.at(one.partition));
  return offsets;
}

GroupOffsets Beyond(const std::map<PartitionId, Offset>& ends, GroupOffsets offsets) {
  std::erase_if(offsets, [&ends](const GroupOffset& one) {
    return one.share || !ends.contains(one.partition) || one.offset <= ends.at(one.partition);
  });
  return offsets;
}

std::vector<Unarchived> FindUnarchived(const metadata::MetadataImage& image, const Reports& reports) {
  std::vector<Unarchived> all;
  if (const Report report = reports.Of(kMetaGroup); !report.done)
    all.push_back({"", PartitionId(0), Offset(-1), Offset(-1), report.problem});
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const GroupId group = topic->partitions[i].group;
      const Report report = reports.Of(group);
      if (report.done) continue;
      const bool led = reports.by_group.contains(group);
      all.push_back({topic->name, PartitionId(static_cast<int32_t>(i)), led ? report.archived.end : Offset(-1),
                     led ? report.end : Offset(-1), report.problem});
    }
  });
  return all;
}

Offset StartOf(const metadata::ConfigMap& configs, size_t partition) {
  const auto found = configs.find(StartConfig(partition));
  return Offset(found != configs.end() ? metadata::ParseConfigInteger(found->second).value_or(-1) : 0);
}

Result<model::NewTopic> PlanRestore(const metadata::MetadataImage& image, const model::Settings& settings,
                                    const metadata::KeptTopic& kept, const RestoreRequest& request) {
  metadata::ConfigMap configs = request.configs;
  metadata::ConfigMap hidden =
      metadata::ConfigsOf({metadata::kRestoreLink, kept.id.ToString(), metadata::LinkPhase::kCopying});
  for (size_t i = 0; i < kept.partitions.size(); ++i) {
    const metadata::ArchivedRange& range = kept.partitions[i].archived;
    const Offset last = range.complete ? range.end : range.end + INT32_MAX;
    if (StartOf(configs, i) < Offset(0) || StartOf(configs, i) > last) {
      return Error{ErrorCode::kInvalidConfig, std::format("{} is '{}', which is no offset from 0 to {}", StartConfig(i),
                                                          configs[StartConfig(i)], last.value)};
    }
    hidden.insert(configs.extract(StartConfig(i)));
  }
  metadata::PauseRetention(hidden);
  const std::string as = request.as.empty() ? kept.name : request.as;
  if (as == kept.name && !GroupOffsetsIn(kept.configs).empty()) hidden[metadata::kRestoresGroupsConfig] = "true";
  if (request.deleted_records) {
    hidden[metadata::kRestoresRecordsConfig] = "true";
    // The former retention would delete them again.
    configs.insert({{"retention.ms", "-1"}, {"retention.bytes", "-1"}});
  }
  for (const auto& [name, value] : kept.configs) {
    const bool of_former_place =
        name.ends_with(".throttled.replicas") || (name == metadata::kHomeDatacenterConfig && !image.stretched());
    if (metadata::FindTopicConfig(name) != nullptr && !of_former_place) configs.emplace(name, value);
  }
  // The default may have changed since the records were written.
  const std::string* const policy = metadata::CleanupPolicyOf(kept.configs);
  if (policy != nullptr || settings.static_configs.contains(metadata::kBrokerCleanupPolicy))
    configs.emplace(metadata::kCleanupPolicy, policy != nullptr ? *policy : "delete");
  const auto replicas = static_cast<int16_t>(std::min<size_t>(kept.replicas, image.broker_count()));
  return model::NewTopic{as,
                         static_cast<int32_t>(kept.partitions.size()),
                         request.replicas > 0 ? request.replicas : replicas,
                         {},
                         {configs.begin(), configs.end()},
                         hidden};
}

RestoreProgress JudgeRestore(const metadata::Topic& topic, const metadata::KeptTopic& source, const Reports& reports,
                             const planner::ClusterCondition& condition, const model::Settings& settings) {
  RestoreProgress progress{topic.name, source.id};
  const std::string storage_class = metadata::StorageClassOf(topic.configs);
  // A tiered topic frees its disks as it goes.
  const uint64_t bytes_max = metadata::SettingsOf(topic.configs).tiered ? settings.archive.chunk_bytes : UINT64_MAX;
  std::map<NodeId, planner::NodeDisks> disks;
  const bool with_deleted = topic.configs.contains(metadata::kRestoresRecordsConfig);
  // A source that exists may have got more partitions since.
  for (size_t i = 0; i < std::min(source.partitions.size(), topic.partitions.size()); ++i) {
    const Report report = reports.Of(topic.partitions[i].group);
    const metadata::ArchivedRange& range = with_deleted ? report.archived : source.partitions[i].archived;
    const int64_t left =
        range.end - std::clamp(std::max(report.end, StartOf(topic.configs, i)), range.start, range.end);
    progress.offsets += range.end - range.start;
    progress.offsets_left += left;
    progress.done = progress.done && report.done;
    if (progress.problem.empty() && !report.problem.empty())
      progress.problem = std::format("partition {}: {}", i, report.problem);
    if (left == 0) continue;

    const double share = static_cast<double>(left) / static_cast<double>(range.end - range.start);
    const uint64_t bytes = std::min(static_cast<uint64_t>(share * static_cast<double>(range.bytes)), bytes_max);
    for (const NodeId node : topic.partitions[i].replicas) {
      planner::NodeDisks& own = disks.try_emplace(node, condition, node).first->second;
      if (!own.RoomFor(storage_class).Takes(bytes, model::Urgency::kRequired, settings.balancer.disk_high_percent)) {
        progress.has_room = false;
        progress.problem = std::format("it waits for room on node {}", node.value);
      }
      own.Add(storage_class, bytes);
    }
  }
  return progress;
}

}  // namespace chronik::undelete
