// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/topic_restore.h"

#include <memory>
#include <utility>

#include "kernel/metadata/link.h"

namespace chronik::metadata {

KeptTopicPtr KeptFrom(const Topic& topic, const DeleteAndKeepTopic& command) {
  KeptTopic kept{topic.id,           topic.name,
                 topic.configs,      static_cast<uint8_t>(topic.partitions.front().replicas.size()),
                 command.deleted_at, command.expires_at};
  for (size_t i = 0; i < topic.partitions.size(); ++i)
    kept.partitions.push_back(
        {topic.partitions[i].group, i < command.archived.size() ? command.archived[i] : ArchivedRange()});
  return std::make_shared<const KeptTopic>(std::move(kept));
}

KeptTopicPtr AsRestoreSource(const Topic& topic) { return KeptFrom(topic, {}); }

bool IsNameKept(const MetadataImage& image, const std::string& name) {
  bool found = false;
  image.kept_topics().ForEach([&](const TopicId&, const KeptTopicPtr& kept) { found = found || kept->name == name; });
  return found;
}

bool AwaitsGroupOffsets(const Topic& topic) {
  return topic.configs.contains(kRestoresGroupsConfig) && TopicLinkOf(topic.configs).restores();
}

KeptTopicPtr RestoreSourceOf(const MetadataImage& image, const ConfigMap& configs) {
  const TopicLink link = TopicLinkOf(configs);
  if (!link.restores()) return nullptr;
  KeptTopicPtr source;
  image.kept_topics().ForEach([&](const TopicId& id, const KeptTopicPtr& kept) {
    if (id.ToString() == link.source_id) source = kept;
  });
  if (source || !configs.contains(kRestoresRecordsConfig)) return source;
  image.ForEachTopic([&](const TopicPtr& topic) {
    if (!source && topic->id.ToString() == link.source_id) source = AsRestoreSource(*topic);
  });
  return source;
}

std::vector<TopicPtr> TopicsBeingRestored(const MetadataImage& image) {
  std::vector<TopicPtr> topics;
  image.ForEachTopic([&topics](const TopicPtr& topic) {
    if (TopicLinkOf(topic->configs).restores()) topics.push_back(topic);
  });
  return topics;
}

Status CheckRestoreSource(const MetadataImage& image, const CreateTopic& command) {
  if (!TopicLinkOf(command.configs).restores() || RestoreSourceOf(image, command.configs)) return {};
  return Error{ErrorCode::kUnknownTopic, "the deleted topic has been purged"};
}

Status CheckPurge(const MetadataImage& image, const PurgeTopic& command) {
  if (image.kept_topics().Find(command.id) == nullptr)
    return Error{ErrorCode::kUnknownTopic, "no deleted topic with id " + command.id.ToString() + " is kept"};
  for (const TopicPtr& topic : TopicsBeingRestored(image)) {
    if (TopicLinkOf(topic->configs).source_id == command.id.ToString())
      return Error{ErrorCode::kPolicyViolation,
                   "it is being restored as '" + topic->name + "'; wait, or delete that topic"};
  }
  return {};
}

}  // namespace chronik::metadata
