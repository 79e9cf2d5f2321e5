// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/placement.h"

#include <algorithm>
#include <format>
#include <iostream>

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/alter_partition_reassignments.h"
#include "kernel/protocol/generated/elect_leaders.h"
#include "kernel/protocol/generated/list_partition_reassignments.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// The broker's timeout is the shorter one, so that its answer arrives.
int32_t BrokerTimeoutMs(const Globals& globals) { return globals.timeout_s * 800; }

// Sorts the results of partitions: `done` gets the successes, and standard error the failures.
class Results {
 public:
  explicit Results(protocol::KafkaError nothing_to_do) : nothing_to_do_(protocol::ToInt16(nothing_to_do)) {}

  void Add(const std::string& topic, int32_t partition, int16_t code, const std::optional<std::string>& message) {
    if (code == nothing_to_do_) return;
    try {
      CheckKafka(code, std::format("{}-{}", topic, partition), message);
      Json::Value& row = done_.append(Json::Value());
      row["topic"] = topic;
      row["partition"] = partition;
    } catch (const Failure& failure) {
      std::println(std::cerr, "chronikctl: {}", Text(failure.what()));
      failed_ = true;
    }
  }

  bool failed() const { return failed_; }

  int Print(const Globals& globals, const std::string& field, const std::string& text) const {
    Json::Value out;
    out[field] = done_;
    PrintOutcome(globals, out, std::format("{}: {}", text, done_.size()));
    return failed_ ? kFailed : kOk;
  }

 private:
  const int16_t nothing_to_do_;
  Json::Value done_{Json::arrayValue};
  bool failed_ = false;
};

std::vector<int32_t> NumbersOf(const Globals& globals, const PlacementOptions& options) {
  std::vector<int32_t> numbers;
  for (const TopicPartition& partition : KafkaCluster(globals).Partitions(options.topic, options.partitions))
    numbers.push_back(partition.second);
  return numbers;
}

void AwaitMove(const Globals& globals, const PlacementOptions& options, const std::vector<int32_t>& numbers) {
  protocol::ListPartitionReassignmentsRequest request;
  request.topics = {{options.topic, numbers}};
  const bool ended = WaitUntil(options.waiting, [&] {
    const auto response = Ask<protocol::ListPartitionReassignmentsResponse>(globals, request);
    return response.error_code == 0 &&
           std::ranges::all_of(response.topics, [](const auto& topic) { return topic.partitions.empty(); });
  });
  if (!ended) throw Failure(kNotInTime, "the move goes on; `cluster health` tells if it has stalled");
  const KafkaCluster cluster(globals);
  for (const auto& partition : cluster.Topic(options.topic).partitions) {
    if (std::ranges::binary_search(numbers, partition.partition_index) && partition.replica_nodes != options.replicas)
      throw Failure(kFailed,
                    std::format("the move of partition {} was cancelled or replaced", partition.partition_index));
  }
}

}  // namespace

int PartitionsMove(const Globals& globals, const PlacementOptions& options) {
  if (options.replicas.empty() && !options.cancel) throw Failure(kUsage, "give --replicas or --cancel");
  const std::vector<int32_t> numbers = NumbersOf(globals, options);
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = BrokerTimeoutMs(globals);
  request.topics.emplace_back().name = options.topic;
  for (const int32_t number : numbers)
    request.topics.back().partitions.push_back(
        {number, options.cancel ? std::nullopt : std::optional(options.replicas)});
  const auto response = Ask<protocol::AlterPartitionReassignmentsResponse>(globals, request);
  CheckKafka(response.error_code, "topic '" + options.topic + "'", response.error_message);
  Results results(protocol::KafkaError::kNoReassignmentInProgress);
  for (const auto& topic : response.responses) {
    for (const auto& p : topic.partitions) results.Add(topic.name, p.partition_index, p.error_code, p.error_message);
  }
  if (options.cancel) return results.Print(globals, "cancelled", "moves cancelled");
  if (!options.waiting.wait || results.failed()) return results.Print(globals, "started", "moves started");
  AwaitMove(globals, options, numbers);
  return results.Print(globals, "moved", "partitions moved");
}

int PartitionsElect(const Globals& globals, const PlacementOptions& options) {
  protocol::ElectLeadersRequest request;
  request.timeout_ms = BrokerTimeoutMs(globals);
  if (!options.topic.empty()) request.topic_partitions = {{options.topic, NumbersOf(globals, options)}};
  const auto response = Ask<protocol::ElectLeadersResponse>(globals, request);
  CheckKafka(response.error_code, "the election");
  Results results(protocol::KafkaError::kElectionNotNeeded);
  for (const auto& topic : response.replica_election_results) {
    for (const auto& p : topic.partition_result)
      results.Add(topic.topic, p.partition_id, p.error_code, p.error_message);
  }
  return results.Print(globals, "elected", "preferred leaders elected");
}

}  // namespace chronik::ctl
