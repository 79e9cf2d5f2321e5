// SPDX-License-Identifier: Apache-2.0
// DescribeTopicPartitions (key 75): topics in the order of their names, so many partitions a page (KIP-966).
#include "kernel/protocol/generated/describe_topic_partitions.h"

#include <algorithm>
#include <set>
#include <string>

#include "kernel/api/partition_answer.h"
#include "kernel/api/table.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;

constexpr int32_t kPartitionsMax = 2000;

bool HasValidCursor(const DescribeTopicPartitionsRequest& request) {
  if (!request.cursor) return true;
  const auto is_at_cursor = [&](const auto& topic) { return topic.name == request.cursor->topic_name; };
  return request.cursor->partition_index >= 0 &&
         (request.topics.empty() || std::ranges::any_of(request.topics, is_at_cursor));
}

// Those asked for, or all, that the cursor has not passed.
std::set<std::string> TopicsOf(const Call& call, const DescribeTopicPartitionsRequest& request,
                               const metadata::MetadataImage& image) {
  std::set<std::string> names;
  const auto add = [&](const std::string& name) {
    if (!request.cursor || name >= request.cursor->topic_name) names.insert(name);
  };
  for (const auto& topic : request.topics) add(topic.name);
  if (!request.topics.empty()) return names;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    // The cursor's topic may have nothing left, and one more name becomes the next cursor.
    if (std::ssize(names) >= kPartitionsMax + 2 || (request.cursor && topic->name < request.cursor->topic_name)) return;
    if (call.access.Allows(kDescribeTopic, topic->name)) add(topic->name);
  });
  return names;
}

// Fills what is left of the page: false if that ends within this topic.
bool AddTopic(const Call& call, const metadata::MetadataImage& image, const metadata::Topic& topic, int32_t from,
              int32_t* left, DescribeTopicPartitionsResponse& response) {
  auto& out = response.topics.emplace_back();
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = metadata::IsInternalTopic(topic.name);
  out.topic_authorized_operations = call.access.Operations(ResourceType::kTopic, topic.name);
  const auto count = static_cast<int32_t>(topic.partitions.size());
  for (int32_t i = from; i < count; ++i) {
    if ((*left)-- == 0) {
      auto& next = response.next_cursor.emplace(DescribeTopicPartitionsResponse::Cursor{});
      next.topic_name = topic.name;
      next.partition_index = i;
      return false;
    }
    auto& partition = out.partitions.emplace_back();
    FillPartition(call, image, topic.partitions[static_cast<size_t>(i)], i, partition);
    // Raft elects from a majority that has everything, so there is no list of others to elect from (KIP-966). Null is
    // allowed, but fails in the Java client.
    partition.eligible_leader_replicas.emplace();
    partition.last_known_elr.emplace();
  }
  return true;
}

}  // namespace

void HandleDescribeTopicPartitions(CallPtr call) {
  DescribeTopicPartitionsRequest request;
  if (!call->Decode(&request)) return;
  DescribeTopicPartitionsResponse response;
  if (!HasValidCursor(request)) {
    for (const auto& topic : request.topics) response.topics.emplace_back().name = topic.name;
    if (request.topics.empty()) response.topics.emplace_back().name = request.cursor->topic_name;
    for (auto& out : response.topics) out.error_code = ToCode(ErrorCode::kInvalidArgument);
    return call->Reply(response);
  }
  const metadata::ImagePtr image = call->broker.cluster.image();
  int32_t left = std::clamp(request.response_partition_limit, 1, kPartitionsMax);
  for (const std::string& name : TopicsOf(*call, request, *image)) {
    if (const int16_t denied = call->access.Check(kDescribeTopic, name)) {
      auto& out = response.topics.emplace_back();
      out.name = name;
      out.error_code = denied;
      continue;
    }
    if (left <= 0) {
      auto& next = response.next_cursor.emplace(DescribeTopicPartitionsResponse::Cursor{});
      next.topic_name = name;
      break;
    }
    const metadata::TopicPtr topic = image->FindTopic(name);
    if (topic) {
      const int32_t from = request.cursor && request.cursor->topic_name == name ? request.cursor->partition_index : 0;
      if (!AddTopic(*call, *image, *topic, from, &left, response)) break;
      continue;
    }
    auto& out = response.topics.emplace_back();
    out.name = name;
    const Status valid = metadata::ValidateTopicName(name);
    out.error_code = ToCode(valid.ok() ? ErrorCode::kUnknownTopic : ErrorCode::kInvalidTopicName);
  }
  call->Reply(response);
}

}  // namespace chronik::api
