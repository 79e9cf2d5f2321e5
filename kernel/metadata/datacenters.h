// SPDX-License-Identifier: Apache-2.0
// The rules of a cluster that spans datacenters which every replica of the metadata applies alike: the home of a
// topic, and which replicas of a partition vote. Where replicas go is up to kernel/planner/datacenter_rule.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/image_editor.h"

namespace chronik::metadata {

inline constexpr std::string_view kHomeDatacenterConfig = "home.datacenter";

// Whether the broker has a datacenter, and may be given replicas there.
bool IsUsable(const Broker& broker);
bool HasUsableBroker(const MetadataImage& image, std::string_view datacenter);

// The datacenter that the configs name if it has a usable broker; otherwise the primary.
std::string HomeOf(const MetadataImage& image, const ConfigMap& topic_configs);

// The replicas that do not vote, ascending. Apply() stores the result, so the rule is part of the stored format:
//   async   those outside of the first replica's datacenter. If an even number votes there, the first remote replica
//           votes too, so that a home of two nodes can lose one.
//   sync    the last ones of a datacenter that would have more votes than all others. With three or more datacenters it
//           needs fewer, so that the others keep a majority.
// A broker that was given up never votes, unless all replicas are on such brokers.
std::vector<NodeId> LearnersOf(const MetadataImage& image, const std::vector<NodeId>& replicas);

// Whether the first of several replicas would be the only voter in async mode, although its datacenter has another
// broker.
bool LacksHomeReplica(const MetadataImage& image, const std::vector<NodeId>& replicas);
// kInvalidReplicaAssignment if that is so, or if a datacenter of a stretched cluster has no replica.
Status CheckSpread(const MetadataImage& image, const std::vector<NodeId>& replicas);

// Why a data directory that a failover has given up does not run, and what to do about it.
Error GivenUp();

// The effects of these commands; see command.h.
Status ApplyTo(ImageEditor* editor, const SetBrokerDatacenter& command);
Status ApplyTo(ImageEditor* editor, const StretchCluster& command);
Status ApplyTo(ImageEditor* editor, const SetPrimaryDatacenter& command);
Status ApplyTo(ImageEditor* editor, const SetMetadataVoters& command);

}  // namespace chronik::metadata
