// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/kafka_cluster.h"

#include <algorithm>
#include <exception>
#include <format>
#include <utility>

#include "kernel/config/host_port.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/list_offsets.h"
#include "tools/ctl/waiting.h"
#include "tools/ctl/warn_once.h"

namespace chronik::ctl {

using protocol::KafkaError;
using protocol::MetadataResponse;

bool CoordinatorIsMoving(int16_t code) {
  using enum KafkaError;
  const auto error = static_cast<KafkaError>(code);
  return error == kCoordinatorLoadInProgress || error == kCoordinatorNotAvailable || error == kNotCoordinator;
}

void CheckKafka(int16_t code, const std::string& subject, const std::optional<std::string>& message) {
  const auto error = static_cast<KafkaError>(code);
  if (error == KafkaError::kNone) return;
  const bool missing = error == KafkaError::kUnknownTopicOrPartition || error == KafkaError::kGroupIdNotFound;
  const std::string name(protocol::KafkaErrorName(error));
  const std::string text =
      subject + ": " + (message && !message->empty() ? std::format("{} ({})", *message, name) : name);
  if (CoordinatorIsMoving(code) || error == KafkaError::kNotLeaderOrFollower) throw StaleMetadata(kFailed, text);
  if (error == KafkaError::kTopicAuthorizationFailed || error == KafkaError::kGroupAuthorizationFailed)
    throw AccessDenied(kFailed, text);
  throw Failure(missing ? kNotFound : kFailed, text);
}

void ThrowMissingTopic(const Globals& globals, const std::string& name) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = name;
  for (const auto& topic : Ask<MetadataResponse>(globals, request).topics) {
    if (topic.error_code == protocol::ToInt16(KafkaError::kTopicAuthorizationFailed))
      CheckKafka(topic.error_code, "topic '" + name + "'", "no ACL allows this client to describe it");
  }
  throw Failure(kNotFound, "there is no topic '" + name + "'");
}

KafkaCluster::KafkaCluster(const Globals& globals, int16_t version) : globals_(globals) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  metadata_ = Ask<MetadataResponse>(globals, request, version);
}

std::vector<int32_t> KafkaCluster::Brokers() const {
  std::vector<int32_t> ids;
  for (const auto& broker : metadata_.brokers) ids.push_back(broker.node_id);
  return ids;
}

bool KafkaCluster::HasAllCoordinators() const {
  const std::vector<int32_t> brokers = Brokers();
  const auto is_led = [&brokers](const auto& partition) {
    return std::ranges::count(brokers, partition.leader_id) != 0;
  };
  return std::ranges::all_of(metadata_.topics, [&](const auto& topic) {
    return topic.name != "__consumer_offsets" || std::ranges::all_of(topic.partitions, is_led);
  });
}

std::vector<std::pair<int32_t, int32_t>> KafkaCluster::Coordinators() const {
  std::vector<std::pair<int32_t, int32_t>> leaders;
  if (!HasTopic("__consumer_offsets")) return leaders;
  for (const auto& partition : Topic("__consumer_offsets").partitions)
    leaders.emplace_back(partition.leader_id, partition.leader_epoch);
  return leaders;
}

Globals KafkaCluster::AtLeader(const TopicPartition& partition) const {
  for (const auto& known : Topic(partition.first).partitions) {
    if (known.partition_index == partition.second && known.leader_id >= 0) return At(known.leader_id);
  }
  throw StaleMetadata(kFailed, std::format("{}-{} has no leader", partition.first, partition.second));
}

bool KafkaCluster::HasTopic(const std::string& name) const {
  return std::ranges::any_of(metadata_.topics, [&name](const auto& topic) { return topic.name == name; });
}

Globals KafkaCluster::At(int32_t broker) const {
  const auto found = std::ranges::find(metadata_.brokers, broker, &MetadataResponse::MetadataResponseBroker::node_id);
  if (found == metadata_.brokers.end()) throw Failure(kNotReachable, std::format("node {} is not alive", broker));
  Globals there = globals_;
  there.bootstrap = config::HostPort{found->host, static_cast<uint16_t>(found->port)}.ToString();
  // The requests of the admin API and of --broker do not say which node they are for, so no other would refuse them.
  there.destination = {metadata_.cluster_id.value_or(""), broker, globals_.remote || globals_.broker == broker};
  return there;
}

const MetadataResponse::MetadataResponseTopic& KafkaCluster::Topic(const std::string& name) const {
  const auto found = std::ranges::find_if(metadata_.topics, [&name](const auto& topic) { return topic.name == name; });
  if (found == metadata_.topics.end()) ThrowMissingTopic(globals_, name);
  return *found;
}

std::set<TopicPartition> KafkaCluster::Partitions(const std::string& topic, const std::vector<int32_t>& numbers) const {
  std::set<TopicPartition> all;
  for (const auto& partition : Topic(topic).partitions) all.emplace(topic, partition.partition_index);
  std::set<TopicPartition> chosen;
  for (const int32_t number : numbers) {
    if (!all.contains({topic, number}))
      throw Failure(kNotFound, std::format("topic '{}' has no partition {}", topic, number));
    chosen.emplace(topic, number);
  }
  return numbers.empty() ? all : chosen;
}

std::map<TopicPartition, int64_t> KafkaCluster::Offsets(const std::set<TopicPartition>& partitions,
                                                        int64_t timestamp_ms, bool read_committed) const {
  constexpr int16_t kListOffsetsVersion = 6;  // a link's source may be Kafka 2.8
  std::map<int32_t, protocol::ListOffsetsRequest> by_leader;
  for (const auto& topic : metadata_.topics) {
    for (const auto& partition : topic.partitions) {
      if (!partitions.contains({topic.name.value_or(""), partition.partition_index})) continue;
      auto& topics = by_leader[partition.leader_id].topics;
      if (topics.empty() || topics.back().name != topic.name) topics.emplace_back().name = *topic.name;
      topics.back().partitions.push_back({partition.partition_index, -1, timestamp_ms});
    }
  }
  std::map<TopicPartition, int64_t> offsets;
  for (auto& [leader, request] : by_leader) {
    request.replica_id = -1;
    request.isolation_level = read_committed ? 1 : 0;
    try {
      for (const auto& topic : Ask<protocol::ListOffsetsResponse>(At(leader), request, kListOffsetsVersion).topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.error_code == 0) offsets[{topic.name, partition.partition_index}] = partition.offset;
        }
      }
    } catch (const Failure& failure) {
      if (failure.code != kNotReachable) throw;
      if (leader >= 0) WarnOnce(failure.what());
    }
  }
  return offsets;
}

int WithCurrentLeaders(const Globals& globals, const std::function<int(const KafkaCluster&)>& attempt) {
  return WithCurrentLeaders(globals, KafkaCluster(globals), attempt);
}

int WithCurrentLeaders(const Globals& globals, const KafkaCluster& known,
                       const std::function<int(const KafkaCluster&)>& attempt) {
  std::exception_ptr stale;
  int code = kOk;
  const bool done = WaitUntil({true, globals.timeout_s}, [&, first = true]() mutable {
    try {
      code = std::exchange(first, false) ? attempt(known) : attempt(KafkaCluster(globals));
      return true;
    } catch (const StaleMetadata&) {
      stale = std::current_exception();
      return false;
    }
  });
  if (!done) std::rethrow_exception(stale);
  return code;
}

}  // namespace chronik::ctl
