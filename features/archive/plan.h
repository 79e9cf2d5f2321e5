// SPDX-License-Identifier: Apache-2.0
// The decisions about a whole deleted topic. Pure.
#pragma once

#include "features/archive/messages.h"
#include "features/archive/requests.h"
#include "kernel/model/settings.h"
#include "kernel/model/topic_requests.h"
#include "kernel/planner/node_disks.h"

namespace chronik::undelete {

// A name that several deleted topics have is refused, because a client may have created the topic again by accident.
Result<metadata::KeptTopicPtr> FindKept(const metadata::MetadataImage& image, const Selection& selection);

// With `deleted_records`, it may also be a topic that exists.
Result<metadata::KeptTopicPtr> FindSource(const metadata::MetadataImage& image, const RestoreRequest& request);

// Applies the checks of DeleteTopics.
Result<metadata::TopicPtr> FindDeletable(const metadata::MetadataImage& image, const model::Settings& settings,
                                         const std::string& name);
// Refuses a deletion that may lose records permanently, or leave a transaction undecided.
Status CheckArchived(const metadata::Topic& topic, const Reports& reports);
// A transaction that outlived the deletion could commit in other topics, and without its records in the restored one.
std::set<ProducerId> TransactionsToAbort(const metadata::Topic& topic, const Reports& reports);
// The hidden configs that the topic is to be kept with.
metadata::SetTopicConfigs NotesFor(const metadata::Topic& topic, const Reports& reports, metadata::ConfigMap offsets);

// Leaves out the offsets of partitions that have no end.
GroupOffsets CappedAt(const std::map<PartitionId, Offset>& ends, GroupOffsets offsets);
// Share groups are left out, because their partitions notice a lost tail themselves.
GroupOffsets Beyond(const std::map<PartitionId, Offset>& ends, GroupOffsets offsets);

std::vector<Unarchived> FindUnarchived(const metadata::MetadataImage& image, const Reports& reports);

// Among the configs of a request, "restore.start.<partition>" leaves out the records before an offset.
Offset StartOf(const metadata::ConfigMap& configs, size_t partition);

Result<model::NewTopic> PlanRestore(const metadata::MetadataImage& image, const model::Settings& settings,
                                    const metadata::KeptTopic& kept, const RestoreRequest& request);

// A restore has room if the rest of it fits on the disks of all replicas.
RestoreProgress JudgeRestore(const metadata::Topic& topic, const metadata::KeptTopic& source, const Reports& reports,
                             const planner::ClusterCondition& condition, const model::Settings& settings);

}  // namespace chronik::undelete
