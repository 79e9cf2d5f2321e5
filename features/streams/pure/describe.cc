// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/describe.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace chronik::streams {
namespace {

using Response = protocol::StreamsGroupDescribeResponse;

std::vector<std::string> Sorted(std::vector<std::string> names) {
  std::ranges::sort(names);
  return names;
}

// `layout` is null until it is ready; then the partition counts are those that the application sent.
std::vector<Response::TopicInfo> DescribeTopics(const std::vector<InternalTopic>& topics, const Layout* layout) {
  std::vector<Response::TopicInfo> described;
  for (const InternalTopic& topic : topics) {
    const int32_t partitions = layout != nullptr ? layout->partitions.at(topic.name) : topic.partitions;
    described.push_back({topic.name, partitions, topic.replication_factor, {}});
    for (const auto& [key, value] : topic.topic_configs) described.back().topic_configs.push_back({key, value});
  }
  std::ranges::sort(described, {}, &Response::TopicInfo::name);
  return described;
}

Response::Topology DescribeTopology(const Topology& topology, const Layout* layout) {
  std::vector<Response::Subtopology> parts;
  parts.reserve(topology.subtopologies.size());
  for (const Subtopology& part : topology.subtopologies) {
    parts.push_back({part.subtopology_id, Sorted(part.source_topics), Sorted(part.repartition_sink_topics),
                     DescribeTopics(part.state_changelog_topics, layout),
                     DescribeTopics(part.repartition_source_topics, layout)});
  }
  std::ranges::sort(parts, {}, &Response::Subtopology::subtopology_id);
  return {topology.epoch, std::move(parts)};
}

Response::Assignment DescribeTasks(const Tasks& tasks) {
  return {ToIds<Response::TaskIds>(tasks.active), ToIds<Response::TaskIds>(tasks.standby), {}};
}

// A member holds a task until it reports its revocation.
Tasks HeldTasks(CurrentAssignment current) {
  current.assigned.active.merge(current.revoking.active);
  current.assigned.standby.merge(current.revoking.standby);
  return current.assigned;
}

std::vector<Response::TaskOffset> DescribeOffsets(const TaskOffsets& offsets) {
  std::vector<Response::TaskOffset> described;
  for (const auto& [task, offset] : offsets) described.push_back({task.subtopology, task.partition, offset});
  return described;
}

Response::Member DescribeMember(const StreamsGroup& group, const std::string& id, const Member& member) {
  const Session& session = group.runtime.sessions.at(id);
  Response::Member described;
  described.member_id = id;
  described.member_epoch = group.CurrentOf(id).epoch;
  described.instance_id = member.instance;
  described.rack_id = member.rack;
  described.client_id = member.client_id;
  described.client_host = member.client_host;
  described.topology_epoch = member.topology_epoch;
  described.process_id = member.process;
  described.task_offsets = DescribeOffsets(session.offsets);
  described.task_end_offsets = DescribeOffsets(session.end_offsets);
  described.assignment = DescribeTasks(HeldTasks(group.CurrentOf(id)));
  described.target_assignment = DescribeTasks(group.TargetOf(id));
  if (member.endpoint) described.user_endpoint = Response::Endpoint{member.endpoint->host, member.endpoint->port};
  for (const auto& [key, value] : member.tags) described.client_tags.push_back({key, value});
  return described;
}

}  // namespace

DescribedGroup DescribeGroup(StreamsGroup& group, const groups::Topics& topics) {
  DescribedGroup described;
  described.group_state = group.StateName();
  described.group_epoch = group.value().epoch;
  described.assignment_epoch = group.target_epoch();
  described.assignor_name = kAssignorName;
  if (group.topology()) {
    const Result<Layout>& layout = group.LayoutIn(topics);
    described.topology = DescribeTopology(*group.topology(), layout.ok() && layout->ready() ? &*layout : nullptr);
  }
  for (const auto& [id, member] : group.members()) described.members.push_back(DescribeMember(group, id, member));
  return described;
}

}  // namespace chronik::streams
