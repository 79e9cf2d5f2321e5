// SPDX-License-Identifier: Apache-2.0
// A sensible request of every API.
#pragma once

#include <string>
#include <vector>

#include "kernel/api/test_api.h"

namespace chronik::api {

// Valid requests for topic "t", which has two partitions.
class Sensible {
 public:
  Sensible(const metadata::Topic& topic, int16_t version) : topic_(topic), version_(version) {}

  void Fill(protocol::ProduceRequest& r) const {
    r.acks = -1;
    r.timeout_ms = 1000;
    r.topic_data.push_back({topic_.name, topic_.id, {{0, Batch({"a"})}, {1, Batch({"b"})}}});
  }
  void Fill(protocol::FetchRequest& r) const {
    r.max_bytes = 1 << 20;
    auto& t = r.topics.emplace_back();
    t.topic = topic_.name;
    t.topic_id = topic_.id;
    t.partitions.emplace_back().partition_max_bytes = 1 << 20;
  }
  void Fill(protocol::ListOffsetsRequest& r) const {
    r.replica_id = -1;
    auto& t = r.topics.emplace_back();
    t.name = topic_.name;
    t.partitions.emplace_back().timestamp = -1;
    t.partitions.emplace_back().timestamp = -2;
  }
  void Fill(protocol::MetadataRequest& r) const { r.topics.emplace().emplace_back().name = topic_.name; }
  void Fill(protocol::FindCoordinatorRequest& r) const {
    r.key = "group";
    r.coordinator_keys = {"group"};
  }
  void Fill(protocol::JoinGroupRequest& r) const {
    r.group_id = "joined-by-version-" + std::to_string(version_);
    r.session_timeout_ms = r.rebalance_timeout_ms = 10000;
    r.protocol_type = "consumer";
    r.protocols.push_back({"range", Bytes()});
  }
  void Fill(protocol::SyncGroupRequest& r) const { r.group_id = "group"; }
  void Fill(protocol::HeartbeatRequest& r) const { r.group_id = "group"; }
  void Fill(protocol::LeaveGroupRequest& r) const { r.group_id = "group"; }
  void Fill(protocol::OffsetCommitRequest& r) const {
    r.group_id = "group";
    auto& t = r.topics.emplace_back();
    t.name = topic_.name;
    t.topic_id = topic_.id;
    t.partitions.push_back({0, 7, -1, "note"});
  }
  void Fill(protocol::OffsetFetchRequest& r) const {
    r.group_id = "group";
    r.topics.emplace().push_back({topic_.name, {0}});
    r.groups.emplace_back().group_id = "group";
    r.groups.back().topics.emplace().push_back({topic_.name, topic_.id, {0}});
  }
  void Fill(protocol::OffsetDeleteRequest& r) const {
    r.group_id = "group";
    r.topics.push_back({topic_.name, {{0}}});
  }
  void Fill(protocol::TxnOffsetCommitRequest& r) const {
    r.transactional_id = "transaction";
    r.group_id = "group";
    r.topics.push_back({topic_.name, topic_.id, {{0, 5, -1, "note"}}});
  }
  void Fill(protocol::DescribeProducersRequest& r) const { r.topics.push_back({topic_.name, {0}}); }
  void Fill(protocol::WriteTxnMarkersRequest& r) const { r.markers.push_back({7, 0, false, {{topic_.name, {0}}}, 0}); }
  void Fill(protocol::DescribeGroupsRequest& r) const { r.groups = {"group", "missing"}; }
  void Fill(protocol::ListGroupsRequest& r) const { r.states_filter = {"Empty", "Stable"}; }
  void Fill(protocol::DeleteGroupsRequest& r) const { r.groups_names = {"missing"}; }
  void Fill(protocol::ConsumerGroupHeartbeatRequest& r) const {
    r.group_id = "consumers";
    r.member_id = "member-" + std::to_string(version_);
    r.rebalance_timeout_ms = 1000;
    r.subscribed_topic_names.emplace().push_back(topic_.name);
    r.topic_partitions.emplace();
  }
  void Fill(protocol::ConsumerGroupDescribeRequest& r) const { r.group_ids = {"consumers", "missing"}; }
  void Fill(protocol::GetTelemetrySubscriptionsRequest& r) const { r.client_instance_id = topic_.id; }
  void Fill(protocol::PushTelemetryRequest& r) const { r = {topic_.id, telemetry::Request().id(), false, 0, {}}; }
  void Fill(protocol::ShareGroupHeartbeatRequest& r) const {
    r = {"workers", "m", 0, std::nullopt, std::vector{topic_.name}};
  }
  void Fill(protocol::ShareGroupDescribeRequest& r) const { r.group_ids = {"workers", "missing"}; }
  void Fill(protocol::StreamsGroupHeartbeatRequest& r) const {
    r.group_id = "app";
    r.member_id = "member";
    r.rebalance_timeout_ms = 1000;
    r.topology = protocol::StreamsGroupHeartbeatRequest::Topology{0, {{"0", {topic_.name}, {}, {}, {}, {}, {}}}};
    r.active_tasks = r.standby_tasks = r.warmup_tasks.emplace();
  }
  void Fill(protocol::StreamsGroupDescribeRequest& r) const { r.group_ids = {"app", "missing"}; }
  void Fill(protocol::ShareFetchRequest& r) const {
    r.group_id = "workers";
    r.member_id = "m";
    r.max_records = 10;
    r.topics.push_back({topic_.id, {{0, {}}}});
  }
  void Fill(protocol::ShareAcknowledgeRequest& r) const {
    r = {"workers", "m", version_, false, {{topic_.id, {{0, {}}}}}};
  }
  void Fill(protocol::DescribeShareGroupOffsetsRequest& r) const { r.groups.push_back({"workers", std::nullopt}); }
  void Fill(protocol::AlterShareGroupOffsetsRequest& r) const { r = {"idle", {{topic_.name, {{0, 0}}}}}; }
  void Fill(protocol::DeleteShareGroupOffsetsRequest& r) const {
    r.group_id = "idle";
    r.topics.push_back({topic_.name});
  }
  void Fill(protocol::ApiVersionsRequest& r) const {
    r.client_software_name = "test";
    r.client_software_version = "1.0";
  }
  void Fill(protocol::CreateTopicsRequest& r) const {
    auto& t = r.topics.emplace_back();
    t.name = "created-by-version-" + std::to_string(version_);
    t.num_partitions = 1;
    t.replication_factor = 1;
    r.timeout_ms = 1000;
  }
  void Fill(protocol::DeleteRecordsRequest& r) const {
    auto& t = r.topics.emplace_back();
    t.name = topic_.name;
    t.partitions.push_back({0, -1});
    r.timeout_ms = 1000;
  }
  void Fill(protocol::DeleteTopicsRequest& r) const {
    r.topic_names = {"missing"};
    r.topics.push_back({"missing", {}});
    r.timeout_ms = 1000;
  }
  void Fill(protocol::InitProducerIdRequest& r) const { r.transaction_timeout_ms = 1000; }
  void Fill(protocol::OffsetForLeaderEpochRequest& r) const {
    auto& t = r.topics.emplace_back();
    t.topic = topic_.name;
    t.partitions.emplace_back().leader_epoch = 1;
  }
  void Fill(protocol::DescribeConfigsRequest& r) const {
    r.resources.push_back({2, topic_.name, std::nullopt});
    r.resources.push_back({4, "1", std::nullopt});
    r.include_synonyms = true;
    r.include_documentation = true;
  }
  void Fill(protocol::AlterConfigsRequest& r) const {
    r.resources.push_back({2, topic_.name, {{"max.message.bytes", "1000000"}}});
  }
  void Fill(protocol::IncrementalAlterConfigsRequest& r) const {
    r.resources.push_back({2, topic_.name, {{"max.message.bytes", 0, "1000000"}}});
  }
  void Fill(protocol::ListConfigResourcesRequest& r) const { r.resource_types = {2, 4}; }
  void Fill(protocol::DescribeTopicPartitionsRequest& r) const { r.topics.push_back({topic_.name}); }
  void Fill(protocol::CreatePartitionsRequest& r) const {
    auto& t = r.topics.emplace_back();
    t.name = topic_.name;
    t.count = 100 + version_;
    r.timeout_ms = 1000;
  }
  void Fill(protocol::ElectLeadersRequest& r) const { r.topic_partitions.emplace().push_back({topic_.name, {0, 1}}); }
  void Fill(protocol::AlterPartitionReassignmentsRequest& r) const {
    r.topics.push_back({topic_.name, {{0, std::vector<int32_t>{1}}, {1, std::nullopt}}});
  }
  void Fill(protocol::ListPartitionReassignmentsRequest&) const {}
  void Fill(protocol::DescribeClusterRequest&) const {}
  void Fill(protocol::AddPartitionsToTxnRequest& r) const {
    r.v3_and_below_transactional_id = "id";
    r.v3_and_below_topics.push_back({topic_.name, {0}});
    r.transactions.push_back({"id", 1, 0, true, {{topic_.name, {0}}}});
  }
  void Fill(protocol::AddOffsetsToTxnRequest& r) const {
    r.transactional_id = "id";
    r.group_id = "group";
  }
  void Fill(protocol::EndTxnRequest& r) const { r.transactional_id = "id"; }
  void Fill(protocol::DescribeTransactionsRequest& r) const { r.transactional_ids = {"id"}; }
  void Fill(protocol::ListTransactionsRequest&) const {}
  void Fill(protocol::DescribeLogDirsRequest&) const {}
  void Fill(protocol::AlterReplicaLogDirsRequest& r) const { r.dirs.push_back({"", {{topic_.name, {0}}}}); }
  void Fill(protocol::UnregisterBrokerRequest& r) const { r.broker_id = 99; }
  void Fill(protocol::UpdateFeaturesRequest& r) const {
    r.feature_updates.push_back({.feature = "cluster.version", .max_version_level = metadata::kNewestClusterVersion});
  }
  void Fill(protocol::DescribeQuorumRequest& r) const { r.topics.push_back({"__cluster_metadata", {{0}}}); }
  void Fill(protocol::SaslHandshakeRequest& r) const { r.mechanism = "PLAIN"; }
  void Fill(protocol::SaslAuthenticateRequest&) const {}
  void Fill(protocol::DescribeAclsRequest& r) const { r = {1, std::nullopt, 1, std::nullopt, std::nullopt, 1, 1}; }
  void Fill(protocol::CreateAclsRequest& r) const { r.creations.push_back({2, "other", 3, "User:other", "*", 3, 3}); }
  void Fill(protocol::DeleteAclsRequest& r) const {
    r.filters.push_back({2, "other", 1, std::nullopt, std::nullopt, 1, 1});
  }
  void Fill(protocol::CreateDelegationTokenRequest&) const {}
  void Fill(protocol::RenewDelegationTokenRequest&) const {}
  void Fill(protocol::ExpireDelegationTokenRequest&) const {}
  void Fill(protocol::DescribeDelegationTokenRequest&) const {}
  void Fill(protocol::DescribeClientQuotasRequest&) const {}
  void Fill(protocol::AlterClientQuotasRequest& r) const {
    r.entries.push_back({{{"user", "other"}}, {{"producer_byte_rate", 1000, false}}});
  }
  void Fill(protocol::DescribeUserScramCredentialsRequest&) const {}
  void Fill(protocol::AlterUserScramCredentialsRequest& r) const {
    r.upsertions.push_back({"other", 1, 4096, Bytes::Copy("salt"), Bytes::Copy(std::string(32, 'p'))});
  }

 private:
  const metadata::Topic& topic_;
  const int16_t version_;
};

}  // namespace chronik::api
