// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/restore.h"

#include <algorithm>
#include <format>
#include <utility>

#include "features/archive/restore/partition_restore.h"
#include "features/archive/restore/transaction_scan.h"
#include "kernel/archive/purged_topic.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/image_editor.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/owners.h"
#include "kernel/metadata/replication_throttle.h"
#include "kernel/metadata/retention_guard.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::restore {
namespace {

constexpr int64_t kProducerIdsSkipped = 1'000'000'000;  // more than can have been given out since the image

metadata::ImagePtr ImageOfOneNode(const metadata::MetadataImage& source, const RestoreTarget& target) {
  metadata::ImageEditor editor(*metadata::MetadataImage::Empty());
  editor.SetClusterId(target.cluster_id);
  editor.SetClusterVersion(source.cluster_version());
  editor.SetVersion(1);
  editor.SetMetadataVoters({target.node});
  source.ForEachTopic([&](const metadata::TopicPtr& old) {
    if (old->name == kTransactionsTopic) return;
    metadata::Topic topic = *old;
    topic.configs.erase(std::string(metadata::kLeaderThrottledReplicas));
    topic.configs.erase(std::string(metadata::kFollowerThrottledReplicas));
    topic.configs.erase(std::string(metadata::kHomeDatacenterConfig));
    // The default of the new cluster must not replace the policy under which the records were written.
    if (const auto stored = topic.configs.extract(metadata::kDefaultPolicyConfig))
      topic.configs.emplace(metadata::kCleanupPolicy, stored.mapped());
    if (metadata::SettingsOf(topic.configs).retention_ms >= 0 || metadata::IsPaused(topic.configs))
      metadata::PauseRetention(topic.configs);
    for (metadata::Partition& partition : topic.partitions) {
      const auto replicas = std::max(static_cast<uint8_t>(partition.replicas.size()), partition.restored_replicas);
      partition = {.group = partition.group, .replicas = {target.node}, .founders = {ReplicaId(target.node, 0)}};
      if (source.cluster_version() >= metadata::kArchiveLeaseVersion) partition.restored_replicas = replicas;
    }
    editor.PutTopic(std::make_shared<const metadata::Topic>(std::move(topic)));
  });
  source.kept_topics().ForEach([&](const TopicId&, const metadata::KeptTopicPtr& old) {
    const auto kept = std::make_shared<metadata::KeptTopic>(*old);
    if (kept->origin.empty()) kept->origin = source.cluster_id();
    editor.PutKeptTopic(kept);
  });
  // A rehearsal of the restore must not put load on the sources. A link that has ended refuses the change.
  metadata::ClientState clients = source.clients();
  source.clients().links.ForEach([&](const std::string& name, const metadata::ConfigMap&) {
    static_cast<void>(clients.Apply(metadata::SetLinkState(name, metadata::LinkState::kPaused)));
  });
  editor.SetClients(std::move(clients));
  if (const auto defaults = source.broker_configs().find(NodeId{}); defaults != source.broker_configs().end())
    editor.SetBrokerConfigs(NodeId{}, defaults->second);
  for (const auto& [node, configs] : source.broker_configs()) {
    if (node != NodeId{}) metadata::DropOwner(editor, metadata::OwnerKey(node));
  }
  editor.RaiseNextGroupId(source.next_group_id());
  editor.RaiseNextProducerId(source.next_producer_id() + kProducerIdsSkipped);
  return editor.Publish();
}

Status RestoreTopic(Catalog& catalog, const metadata::MetadataImage& archived, const metadata::Topic& topic,
                    const RestoreTarget& target, const Cut& cut, PartitionEnds& ends) {
  const metadata::TopicSettings settings =
      metadata::SettingsOf(topic.configs, metadata::SettingsOf(metadata::DynamicTopicDefaults(archived, NodeId{})));
  const bool has_segments = archived.cluster_version() >= metadata::kSegmentsVersion;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionId partition(static_cast<int32_t>(i));
    const auto found = cut.undone.find({topic.name, partition.value});
    const std::set<Offset> undone = found != cut.undone.end() ? found->second : std::set<Offset>();
    GroupOffsets offsets(ends, undone);
    const PartitionSource source{catalog,
                                 archived.cluster_id(),
                                 topic.partitions[i].group,
                                 settings.tiered && !settings.compact && !archive::IsPurgedByItsReader(topic.name),
                                 topic.name == kOffsetsTopic ? &offsets : nullptr,
                                 settings.link,
                                 has_segments ? &settings : nullptr,
                                 undone,
                                 topic.name};
    auto restored = RestorePartition(source, target);
    if (!restored.ok()) {
      const char* const hint = IsDamage(restored.error()) ? "; --restore-skip-damaged restores what follows" : "";
      return Error{restored.error().code, std::format("{}-{}: {}{}", topic.name, i, restored.error().message, hint)};
    }
    restored->topic = topic.name;
    restored->partition = partition;
    ends[{topic.name, partition.value}] = restored->end;
    target.on_restored(*restored);
  }
  return {};
}

}  // namespace

Status Restore(Catalog& catalog, const metadata::MetadataImage& source, const RestoreTarget& target) {
  const metadata::ImagePtr image = ImageOfOneNode(source, target);
  std::vector<metadata::TopicPtr> topics;
  image->ForEachTopic([&topics](const metadata::TopicPtr& topic) { topics.push_back(topic); });
  // The offsets come last, when the ends of all partitions are known.
  std::ranges::stable_partition(topics, [](const metadata::TopicPtr& topic) { return topic->name != kOffsetsTopic; });
  const Result<Cut> cut = FindCut(catalog, source, target);
  if (!cut.ok()) return cut.error();
  if (cut->time && target.on_cut) target.on_cut(*cut->time);
  PartitionEnds ends;
  for (const metadata::TopicPtr& topic : topics)
    CHRONIK_RETURN_IF_ERROR(RestoreTopic(catalog, source, *topic, target, *cut, ends));
  LogWriter metadata_log(target, Term(1));
  CHRONIK_RETURN_IF_ERROR(metadata_log.Create(kMetaGroup, {LogIndex(1), Term(1), Offset(0)}));
  return metadata_log.Finish(ReplicaId(target.node, 0), metadata::EncodeImage(*image));
}

}  // namespace chronik::restore
