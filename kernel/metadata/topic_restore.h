// SPDX-License-Identifier: Apache-2.0
// The rules between kept topics and the topics that are being restored from them.
//
// Such a topic has the configs of a link's copy, with kRestoreLink as the link and the kept topic as the source. So it
// is read-only and exempt from retention until it is promoted.
#pragma once

#include <vector>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

// The archive of a cluster has receipts from this version on.
inline constexpr ClusterVersion kFullBackupVersion = 5;

// Hidden configs of a topic that is being restored.
inline constexpr const char* kRestoresRecordsConfig = "restore.deleted.records";  // its source may still exist
inline constexpr const char* kRestoresGroupsConfig = "restore.groups";

KeptTopicPtr KeptFrom(const Topic& topic, const DeleteAndKeepTopic& command);

// A topic that exists, as the source for a restore of its deleted records. Its archived ranges are unknown.
KeptTopicPtr AsRestoreSource(const Topic& topic);

// Whether clients are kept from creating the name automatically, because a deleted topic may come back under it.
bool IsNameKept(const MetadataImage& image, const std::string& name);
// Whether the topic is being restored, and its groups will get their offsets back at the end.
bool AwaitsGroupOffsets(const Topic& topic);

// Null unless a topic with these configs is being restored, and its source is left.
KeptTopicPtr RestoreSourceOf(const MetadataImage& image, const ConfigMap& configs);
std::vector<TopicPtr> TopicsBeingRestored(const MetadataImage& image);

// A restore and a purge of its source exclude each other.
Status CheckRestoreSource(const MetadataImage& image, const CreateTopic& command);
Status CheckPurge(const MetadataImage& image, const PurgeTopic& command);

}  // namespace chronik::metadata
