// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/topic.h"

#include <chrono>
#include <iostream>

#include "kernel/protocol/generated/create_partitions.h"
#include "kernel/protocol/generated/create_topics.h"
#include "kernel/protocol/generated/delete_topics.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/deletion_guards.h"
#include "tools/ctl/kafka.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"
#include "tools/ctl/quantities.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

using AdminOptions =
    std::unique_ptr<rd_kafka_AdminOptions_t, Destroyer<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy>>;
using ConfigResource =
    std::unique_ptr<rd_kafka_ConfigResource_t, Destroyer<rd_kafka_ConfigResource_t, rd_kafka_ConfigResource_destroy>>;

AdminOptions Patience(const Globals& globals, const Client& client, rd_kafka_admin_op_t op) {
  AdminOptions options(rd_kafka_AdminOptions_new(client.get(), op));
  char ignored[256];
  rd_kafka_AdminOptions_set_request_timeout(options.get(), globals.timeout_s * 1000, ignored, sizeof ignored);
  return options;
}

// What an admin request of one element led to.
Event Await(const Globals& globals, const Queue& queue) {
  Event event(rd_kafka_queue_poll(queue.get(), globals.timeout_s * 1000 + 5000));
  if (!event) throw Failure(kNotReachable, "no answer in time; the outcome is unknown");
  if (const auto error = rd_kafka_event_error(event.get()); error != RD_KAFKA_RESP_ERR_NO_ERROR)
    ThrowKafka(error, rd_kafka_event_error_string(event.get()));
  return event;
}

Json::Value Ids(const int32_t* ids, int count) {
  Json::Value out(Json::arrayValue);
  for (int i = 0; i < count; ++i) out.append(ids[i]);
  return out;
}

Json::Value Partitions(const rd_kafka_metadata_topic_t& topic) {
  Json::Value out(Json::arrayValue);
  for (int i = 0; i < topic.partition_cnt; ++i) {
    const rd_kafka_metadata_partition_t& partition = topic.partitions[i];
    Json::Value& one = out.append(Json::Value());
    one["partition"] = partition.id;
    one["leader"] = partition.leader < 0 ? Json::Value() : Json::Value(partition.leader);
    one["replicas"] = Ids(partition.replicas, partition.replica_cnt);
    one["isr"] = Ids(partition.isrs, partition.isr_cnt);
  }
  return out;
}

// Null for a partition whose leader does not answer.
void AddWatermarks(const Globals& globals, const std::string& topic, Json::Value& partitions) {
  const Waiting patience = PatienceForLeaders(globals);
  bool waits = true;
  for (const auto& [field, timestamp] : {std::pair("log_start_offset", kEarliest), {"high_watermark", kLatest}}) {
    std::map<TopicPartition, int64_t> offsets;
    waits = WaitUntil({true, waits ? patience.within_s : 0}, [&, wanted = timestamp] {
      const KafkaCluster cluster(globals);
      offsets = cluster.Offsets(cluster.Partitions(topic), wanted);
      return offsets.size() >= partitions.size();
    });
    for (Json::Value& partition : partitions) {
      const auto found = offsets.find({topic, partition["partition"].asInt()});
      partition[field] = found != offsets.end() ? Json::Value(Json::Int64(found->second)) : Json::Value();
      if (found == offsets.end())
        NoteOmission(kNotReachable, "the offsets of " + topic + "-" + Text(partition["partition"]) +
                                        " are unknown, because no leader answers");
    }
  }
}

// Those that were set for the topic.
Json::Value Configs(const Globals& globals, const Client& client, const std::string& name) {
  const ConfigResource resource(rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, name.c_str()));
  const Queue queue(rd_kafka_queue_new(client.get()));
  rd_kafka_ConfigResource_t* asked[] = {resource.get()};
  const AdminOptions patience = Patience(globals, client, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS);
  rd_kafka_DescribeConfigs(client.get(), asked, 1, patience.get(), queue.get());
  const Event event = Await(globals, queue);
  size_t count = 0;
  const auto* result = rd_kafka_event_DescribeConfigs_result(event.get());
  const rd_kafka_ConfigResource_t** said = rd_kafka_DescribeConfigs_result_resources(result, &count);
  Json::Value out(Json::objectValue);
  if (count != 1) return out;
  if (const auto error = rd_kafka_ConfigResource_error(said[0]); error != RD_KAFKA_RESP_ERR_NO_ERROR)
    ThrowKafka(error, rd_kafka_ConfigResource_error_string(said[0]));
  const rd_kafka_ConfigEntry_t** entries = rd_kafka_ConfigResource_configs(said[0], &count);
  for (size_t i = 0; i < count; ++i) {
    const char* value = rd_kafka_ConfigEntry_value(entries[i]);
    if (rd_kafka_ConfigEntry_source(entries[i]) == RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG && value != nullptr)
      out[rd_kafka_ConfigEntry_name(entries[i])] = value;
  }
  return out;
}

void Done(const Globals& globals, const std::string& name, const char* what) {
  if (!globals.json()) {
    std::cout << "topic " << name << " " << what << "\n";
    return;
  }
  Json::Value out;
  out["topic"] = name;
  out[what] = true;
  PrintJson(out);
}

int Unchanged(const Globals& globals, const std::string& name, const char* what, const char* why) {
  Json::Value out;
  out["topic"] = name;
  out[what] = false;
  return PrintOutcome(globals, out, "topic " + name + why);
}

// librdkafka's version of the request does not get the reason of a refusal.
void DeleteByName(const Globals& globals, const std::string& name) {
  protocol::DeleteTopicsRequest request;
  request.topics.emplace_back().name = name;
  request.timeout_ms = globals.timeout_s * 900;
  for (const auto& result : Ask<protocol::DeleteTopicsResponse>(globals, request).responses)
    CheckKafka(result.error_code, "topic '" + name + "'", result.error_message);
}

// DeleteTopics has no flag for this, so it takes the admin API.
void DeleteAcceptingLoss(const Globals& globals, const std::string& name) {
  Globals admin = globals;
  ChooseAdminRoute(admin);
  Json::Value body;
  body["name"] = name;
  PostAdminJson(admin, "/v1/deleted-topics/accept-loss", body);
}

}  // namespace

int TopicCreate(const Globals& globals, const NewTopicOptions& options) {
  if (options.replication_factor > INT16_MAX) throw Failure(kUsage, "--replication-factor is out of range");
  protocol::CreateTopicsRequest::CreatableTopic topic;
  topic.name = options.name;
  topic.num_partitions = options.partitions;
  topic.replication_factor = static_cast<int16_t>(options.replication_factor);
  for (const std::string& config : options.configs) {
    const size_t equals = config.find('=');
    if (equals == std::string::npos) throw Failure(kUsage, "--topic-config " + config + " is not KEY=VALUE");
    const std::string name = config.substr(0, equals);
    std::erase_if(topic.configs, [&name](const auto& earlier) { return earlier.name == name; });
    topic.configs.push_back({name, PlainConfigValue(name, config.substr(equals + 1))});
  }
  const protocol::CreateTopicsRequest request{{topic}, globals.timeout_s * 900};
  const auto result = Ask<protocol::CreateTopicsResponse>(globals, request).topics.at(0);
  const auto error = static_cast<rd_kafka_resp_err_t>(result.error_code);
  if (options.if_not_exists && error == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS)
    return Unchanged(globals, options.name, "created", " exists, and is left as it is");
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) ThrowKafka(error, result.error_message.value_or(rd_kafka_err2str(error)));
  const bool raised = !globals.json() && options.replication_factor == 2 && result.replication_factor == 3;
  Done(globals, options.name, raised ? "created with 3 replicas, because 2 would tolerate no failure" : "created");
  return kOk;
}

int TopicAddPartitions(const Globals& globals, const NewTopicOptions& options) {
  protocol::CreatePartitionsRequest request;
  request.topics.push_back({options.name, options.partitions, std::nullopt});
  request.timeout_ms = globals.timeout_s * 900;
  for (const auto& result : Ask<protocol::CreatePartitionsResponse>(globals, request).results)
    CheckKafka(result.error_code, "topic '" + options.name + "'", result.error_message);
  Json::Value out;
  out["topic"] = options.name;
  out["partitions"] = options.partitions;
  return PrintOutcome(globals, out, "topic " + options.name + " has " + Text(out["partitions"]) + " partitions");
}

int TopicDelete(const Globals& globals, const TopicDeletion& deletion) try {
  if (!deletion.accept_loss) {
    const Client client = MakeClient(globals, RD_KAFKA_PRODUCER);
    FindTopic(globals, ReadMetadata(globals, client), deletion.name);
  }
  if (!deletion.force) RefuseTopicInUse(globals, deletion.name);
  (deletion.accept_loss ? DeleteAcceptingLoss : DeleteByName)(globals, deletion.name);
  Done(globals, deletion.name, "deleted");
  return kOk;
} catch (const Failure& failure) {
  if (!deletion.if_exists || failure.code != kNotFound) throw;
  return Unchanged(globals, deletion.name, "deleted", " does not exist");
}

int TopicList(const Globals& globals) {
  const Client client = MakeClient(globals, RD_KAFKA_PRODUCER);
  const Metadata metadata = ReadMetadata(globals, client);
  Json::Value out;
  out["topics"] = Json::Value(Json::arrayValue);
  Table table({"TOPIC", "PARTITIONS", "REPLICAS"});
  std::map<std::string, const rd_kafka_metadata_topic_t*> topics;  // in order
  for (int i = 0; i < metadata->topic_cnt; ++i) topics[metadata->topics[i].topic] = &metadata->topics[i];
  for (const auto& [name, topic] : topics) {
    Json::Value& one = out["topics"].append(Json::Value());
    one["name"] = name;
    one["partitions"] = topic->partition_cnt;
    one["replication_factor"] = topic->partition_cnt > 0 ? topic->partitions[0].replica_cnt : 0;
    table.Add({name, one["partitions"].asString(), one["replication_factor"].asString()});
  }
  if (globals.json()) {
    PrintJson(out);
  } else {
    table.Print();
  }
  return kOk;
}

int TopicDescribe(const Globals& globals, const std::string& name) {
  const Client client = MakeClient(globals, RD_KAFKA_PRODUCER);
  const Metadata metadata = ReadMetadata(globals, client);
  Json::Value out;
  out["name"] = name;
  out["partitions"] = Partitions(FindTopic(globals, metadata, name));
  AddWatermarks(globals, name, out["partitions"]);
  out["configs"] = Configs(globals, client, name);
  if (globals.json()) {
    PrintJson(out);
    return kOk;
  }
  for (const std::string& key : out["configs"].getMemberNames())
    std::cout << key << "=" << Text(out["configs"][key]) << "\n";
  Table table({"PARTITION", "LEADER", "REPLICAS", "ISR", "LOG-START", "HIGH-WATERMARK"});
  for (const Json::Value& p : out["partitions"])
    table.Add({p["partition"].asString(), Text(p["leader"]), Text(p["replicas"]), Text(p["isr"]),
               Text(p["log_start_offset"]), Text(p["high_watermark"])});
  table.Print();
  return kOk;
}

}  // namespace chronik::ctl
