// SPDX-License-Identifier: Apache-2.0
// The cluster version decides which formats the nodes write. A build reads every version that it knows, so until an
// operator raises the version, every node can go back to the previous release.
//
// To add a version: raise kNewestClusterVersion, and make each sender of a new format check the version. Receivers
// never check it, because they may learn of a version later than the sender. Each release raises kOldestClusterVersion,
// and deletes the checks that then always pass.
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/base/result.h"

namespace chronik::metadata {

using ClusterVersion = uint16_t;

// Nodes serve at these versions. They raise an older image before they serve.
inline constexpr ClusterVersion kOldestClusterVersion = 5;
inline constexpr ClusterVersion kRightsLeaseVersion = 6;    // every node heeds security.max_metadata_age
inline constexpr ClusterVersion kMissedRecordsVersion = 6;  // counts of missed records, added partitions of groups
inline constexpr ClusterVersion kNewestClusterVersion = 6;

// These only tell how stored data is read. That includes Apply, because replicas replay an old log from different
// places, and must reach the same image.
inline constexpr ClusterVersion kFirstClusterVersion = 1;  // release 0.1.0
inline constexpr ClusterVersion kSelfManagingVersion = 2;  // pins, users, ACLs, quotas, datacenters
inline constexpr ClusterVersion kArchiveLeaseVersion = 3;  // also replica counts of a restore
inline constexpr ClusterVersion kPlacementVersion = 3;     // leaders by traffic; the metadata's voters follow the racks
inline constexpr ClusterVersion kStoresVersion = 3;        // several log stores on a node
inline constexpr ClusterVersion kKeptTopicVersion = 4;     // archive.keep_deleted
inline constexpr ClusterVersion kLinkOwnersVersion = 4;    // claims of names
inline constexpr ClusterVersion kSegmentsVersion = 5;      // segments and the tier's end in checkpoints

// The version's name in Kafka's ApiVersions and UpdateFeatures (KIP-584).
inline constexpr std::string_view kClusterVersionFeature = "cluster.version";

// kUnsupportedVersion, with the command that raises the version, if `current` is too low for `feature`.
Status RequireVersion(ClusterVersion current, ClusterVersion needed, std::string_view feature);

// kConfig if a node that supports versions up to `highest` cannot be part of a cluster that runs `current`.
Status CheckSupported(ClusterVersion current, ClusterVersion highest);

}  // namespace chronik::metadata
