// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/topic_data.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <map>
#include <thread>
#include <utility>

#include "kernel/base/size_text.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/delete_records.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

struct ReplicaSample {
  Json::Value local;
  std::chrono::steady_clock::time_point taken;
};

struct PartitionSample {
  size_t expected = 0;
  std::map<size_t, ReplicaSample> replicas;  // by the index of the broker
};

std::map<TopicPartition, PartitionSample> SamplePartitions(const std::vector<Globals>& brokers,
                                                           const std::string& topic) {
  std::map<TopicPartition, PartitionSample> samples;
  for (size_t i = 0, silent = 0; i < brokers.size(); ++i) {
    try {
      const Json::Value said = GetAdmin(brokers[i], "/v1/partitions?topic=" + Escape(topic));
      for (const Json::Value& partition : said["partitions"]) {
        PartitionSample& sample = samples[{partition["topic"].asString(), partition["partition"].asInt()}];
        sample.expected = partition["replicas"].size();
        if (partition["local"].isMember("local_bytes"))
          sample.replicas[i] = {partition["local"], std::chrono::steady_clock::now()};
      }
    } catch (const Failure& failure) {
      if (failure.code != kNotReachable || ++silent == brokers.size()) throw;
    }
  }
  return samples;
}

void AddPartitionStats(const PartitionSample& now, const PartitionSample& before, Json::Value& topic) {
  const auto add = [&topic](const std::string& field, uint64_t bytes) {
    topic[field] = Json::UInt64(topic[field].asUInt64() + bytes);
  };
  uint64_t archived = 0;  // the replicas share one archive
  for (const auto& [broker, replica] : now.replicas) {
    add("local_bytes", replica.local["local_bytes"].asUInt64());
    archived = std::max<uint64_t>(archived, replica.local["archived_bytes"].asUInt64());
    const auto was = before.replicas.find(broker);
    if (was == before.replicas.end()) continue;
    const std::chrono::duration<double> elapsed = replica.taken - was->second.taken;
    for (const std::string counter : {"produced_bytes", "fetched_bytes"}) {
      const double added = std::max(0.0, replica.local[counter].asDouble() - was->second.local[counter].asDouble());
      add(counter + "_per_second", static_cast<uint64_t>(added / elapsed.count()));
    }
  }
  add("archived_bytes", archived);
  topic["complete"] = topic.get("complete", true).asBool() && now.replicas.size() >= now.expected;
}

int64_t DeleteBefore(const Globals& leader, const TopicPartition& partition, int64_t offset) {
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = leader.timeout_s * 900;
  request.topics.push_back({partition.first, {{partition.second, offset}}});
  const auto result = Ask<protocol::DeleteRecordsResponse>(leader, request).topics.at(0).partitions.at(0);
  // The response has no field for a reason.
  const bool forbidden = result.error_code == std::to_underlying(protocol::KafkaError::kPolicyViolation);
  CheckKafka(result.error_code, std::format("{}-{}", partition.first, partition.second),
             forbidden ? "the topic is protected, a read-only copy, or its cleanup.policy is not delete" : "");
  return result.low_watermark;
}

// Repeats the request with the same offset, because a position such as "end" may have moved meanwhile.
int64_t DeleteAtLeader(const Globals& globals, const KafkaCluster& cluster, const TopicPartition& partition,
                       int64_t offset) {
  int64_t start = 0;
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    start = DeleteBefore(current.AtLeader(partition), partition, offset);
    return kOk;
  });
  return start;
}

int TryDeleteRecords(const Globals& globals, const DeleteRecordsOptions& options, const KafkaCluster& cluster) {
  const auto partitions = cluster.Partitions(options.topic, options.partitions);
  const auto wanted = ResolvePosition(cluster, partitions, "--before", options.before);
  const auto starts = ResolvePosition(cluster, partitions, "--before", "beginning");
  for (const auto& [partition, end] : ResolvePosition(cluster, partitions, "--before", "end")) {
    if (wanted.at(partition) > end)
      throw Failure(kFailed, std::format("partition {} ends at offset {}, before {}; nothing was deleted",
                                         partition.second, end, options.before));
  }
  Json::Value out;
  out["executed"] = options.execute;
  Table table({"PARTITION", "LOG-START", "NEW-LOG-START"});
  int code = kOk;
  for (const TopicPartition& partition : partitions) {
    Json::Value& one = out["partitions"].append(Json::Value());
    one["partition"] = partition.second;
    one["log_start_offset"] = Json::Int64(starts.at(partition));
    try {
      const int64_t offset = std::max(starts.at(partition), wanted.at(partition));
      one["new_log_start_offset"] =
          Json::Int64(options.execute ? DeleteAtLeader(globals, cluster, partition, offset) : offset);
    } catch (const Failure& failure) {
      std::println(std::cerr, "chronikctl: {}", failure.what());
      code = failure.code;
    }
    table.Add({Text(one["partition"]), Text(one["log_start_offset"]), Text(one["new_log_start_offset"])});
  }
  PrintOutcome(globals, out, table);
  if (!options.execute) std::println(std::cerr, "chronikctl: nothing was deleted; add --execute");
  return code;
}

}  // namespace

int TopicStats(const Globals& globals, const std::string& topic) {
  std::vector<Globals> brokers;
  if (globals.remote && globals.broker == 0) {
    const KafkaCluster cluster(globals);
    for (const int32_t broker : cluster.Brokers()) brokers.push_back(cluster.At(broker));
  }
  if (brokers.empty()) brokers.push_back(globals);
  auto before = SamplePartitions(brokers, topic);
  std::this_thread::sleep_for(std::chrono::seconds(1));
  std::map<std::string, Json::Value> topics;
  for (const auto& [partition, now] : SamplePartitions(brokers, topic))
    AddPartitionStats(now, before[partition], topics[partition.first]);
  Json::Value out;
  out["topics"] = Json::Value(Json::arrayValue);
  Table table({"TOPIC", "LOCAL", "ARCHIVED", "IN/S", "OUT/S", "REPLICAS-COUNTED"});
  for (auto& [name, stats] : topics) {
    stats["name"] = name;
    std::vector<std::string> row = {name};
    for (const char* field : {"local_bytes", "archived_bytes", "produced_bytes_per_second", "fetched_bytes_per_second"})
      row.push_back(stats[field].isNull() ? "-" : SizeText(stats[field].asUInt64()));
    row.emplace_back(stats["complete"].asBool() ? "all" : "only some");
    table.Add(std::move(row));
    out["topics"].append(stats);
  }
  return PrintOutcome(globals, out, table);
}

int TopicDeleteRecords(const Globals& globals, const DeleteRecordsOptions& options) {
  return WithCurrentLeaders(globals, std::bind_front(TryDeleteRecords, globals, options));
}

}  // namespace chronik::ctl
