// SPDX-License-Identifier: Apache-2.0
// The rules between kept topics and the topics that are being restored from them.
//
// Such a topic has the configs of a link's copy, with kRestoreLink as the link and the kept topic as the source. So it
// is read-only and exempt from retention until it is promoted.
#pragma once

#include <vector>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

KeptTopicPtr KeptFrom(const Topic& topic, const DeleteAndKeepTopic& command);

// Null unless a topic with these configs is being restored.
KeptTopicPtr RestoreSourceOf(const MetadataImage& image, const ConfigMap& configs);
std::vector<TopicPtr> TopicsBeingRestored(const MetadataImage& image);

// A restore and a purge of its source exclude each other.
Status CheckRestoreSource(const MetadataImage& image, const CreateTopic& command);
Status CheckPurge(const MetadataImage& image, const PurgeTopic& command);

}  // namespace chronik::metadata
