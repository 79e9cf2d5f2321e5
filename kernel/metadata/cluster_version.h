// SPDX-License-Identifier: Apache-2.0
// The cluster version decides which formats the nodes write. A build reads every version that it knows, so until an
// operator raises the version, every node can go back to the previous release.
//
// To add a version: add a row to cluster_version.cc, and make each sender of a new format check the version. Receivers
// never check it, because they may learn of a version later than the sender.
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/base/result.h"

namespace chronik::metadata {

using ClusterVersion = uint16_t;

inline constexpr ClusterVersion kFirstClusterVersion = 1;  // release 0.1.0
inline constexpr ClusterVersion kSelfManagingVersion = 2;  // balancer, maintenance, throttles, detection of old copies
inline constexpr ClusterVersion kArchiveVersion = 2;       // archive entries, manifests in checkpoints, tiered topics
inline constexpr ClusterVersion kSecurityVersion = 2;      // named listeners, users, ACLs, quotas, group configs
inline constexpr ClusterVersion kDatacenterVersion = 2;    // datacenters of brokers, learners of partitions
inline constexpr ClusterVersion kWriteOnceVersion = 2;     // log_wal format 3; the store checks it (LS-33)
inline constexpr ClusterVersion kArchiveLeaseVersion = 3;  // also compactable chunks, replica counts of a restore
inline constexpr ClusterVersion kPlacementVersion = 3;     // leaders by traffic; the metadata's voters follow the racks
inline constexpr ClusterVersion kCleanerBackoffVersion = 3;   // older nodes would ignore the dynamic config
inline constexpr ClusterVersion kStoresVersion = 3;           // several log stores on a node
inline constexpr ClusterVersion kShareVersion = 3;            // share groups
inline constexpr ClusterVersion kLinkVersion = 3;             // links to other clusters
inline constexpr ClusterVersion kGapVersion = 4;              // gaps in compacted logs, local state in checkpoints
inline constexpr ClusterVersion kAgedArchiveVersion = 4;      // merged chunks, manifest tails, lease pages
inline constexpr ClusterVersion kKeptTopicVersion = 4;        // archive.keep_deleted
inline constexpr ClusterVersion kQueueReportsVersion = 4;     // held records, and whether more can be delivered
inline constexpr ClusterVersion kResourceConfigsVersion = 4;  // ChangeResourceConfigs
inline constexpr ClusterVersion kLinkOwnersVersion = 4;       // claims, copied offsets, cuts, updates, failback
inline constexpr ClusterVersion kSegmentsVersion = 5;         // segments and the tier's end in checkpoints
inline constexpr ClusterVersion kDeferredSyncVersion = 5;     // durability=replicated
inline constexpr ClusterVersion kRightsLeaseVersion = 6;      // every node heeds security.max_metadata_age
inline constexpr ClusterVersion kMissedRecordsVersion = 6;    // counts of missed records, added partitions of groups
inline constexpr ClusterVersion kNewestClusterVersion = 6;

// The version's name in Kafka's ApiVersions and UpdateFeatures (KIP-584).
inline constexpr std::string_view kClusterVersionFeature = "cluster.version";

// The formats that differ between versions.
struct Formats {
  uint16_t commands;
  uint32_t snapshot;
};
Formats FormatsOf(ClusterVersion version);

// kUnsupportedVersion, with the command that raises the version, if `current` is too low for `feature`.
Status RequireVersion(ClusterVersion current, ClusterVersion needed, std::string_view feature);

// kConfig if a node that supports versions up to `highest` cannot be part of a cluster that runs `current`.
Status CheckSupported(ClusterVersion current, ClusterVersion highest);

}  // namespace chronik::metadata
