// SPDX-License-Identifier: Apache-2.0
// The topology of an application, as its members send it: the topics that each subtopology reads and writes.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/protocol/generated/streams_group_heartbeat.h"

namespace chronik::streams {

using Topology = protocol::StreamsGroupHeartbeatRequest::Topology;
using Subtopology = protocol::StreamsGroupHeartbeatRequest::Subtopology;
using InternalTopic = protocol::StreamsGroupHeartbeatRequest::TopicInfo;

// The source topics and the repartition topics that it reads.
std::vector<std::string> InputsOf(const Subtopology& subtopology);
// All topics that it names.
std::set<std::string> TopicsOf(const Topology& topology);
// The memory that a group needs for it, with its layout.
size_t BytesOf(const Topology& topology);

// Whether they differ at most in the order of copartition groups and their topics, which a client takes from hash sets.
bool AreEquivalent(const Topology& one, const Topology& other);

// The reason why no set of topics could satisfy the topology, if there is one.
std::optional<std::string> FindDefect(const Topology& topology);

}  // namespace chronik::streams
