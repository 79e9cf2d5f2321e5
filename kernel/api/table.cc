// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/table.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/api/standing.h"
#include "kernel/base/activity.h"
#include "kernel/base/endian.h"
#include "kernel/protocol/chronik_admin.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/api_versions.h"

namespace chronik::api {
namespace {

constexpr Cost kListsConfigs{.element_bytes = 5 << 10};
// The group keeps what it needs, within its own limits, and may wait for its other members for minutes.
constexpr Cost kKeptByGroup{.held_until_answer = false};

// An API is here only with a handler for every version of its range. Its rule lists the permissions that the
// handler checks, which are those of Apache Kafka. An open API is served before authentication, too.
const std::array kApis = {
    // Versions 0 to 2 of Produce are advertised, but a request that uses one ends the connection: librdkafka compresses
    // only for brokers that claim version 0, and Apache Kafka 4 does the same for its sake (KAFKA-18659).
    ApiEntry{0, "Produce", 0, 13, &HandleProduce, Rule(kWriteTopic, kWriteTransactionalId)},
    ApiEntry{1, "Fetch", 4, 18, &HandleFetch, Rule(kReadTopic), {.large_answer = true}},
    ApiEntry{2, "ListOffsets", 1, 11, &HandleListOffsets, Rule(kDescribeTopic)},
    ApiEntry{3, "Metadata", 0, 13, &HandleMetadata,
             Rule(kDescribeTopic, kCreateTopic, kCreateCluster, kDescribeCluster)},
    ApiEntry{8, "OffsetCommit", 2, 10, &HandleOffsetCommit, Rule(kReadGroup, kReadTopic)},
    ApiEntry{9, "OffsetFetch", 1, 10, &HandleOffsetFetch, Rule(kDescribeGroup, kDescribeTopic)},
    ApiEntry{10, "FindCoordinator", 0, 6, &HandleFindCoordinator, Rule(kDescribeGroup, kDescribeTransactionalId)},
    ApiEntry{11, "JoinGroup", 0, 9, &HandleJoinGroup, Rule(kReadGroup), kKeptByGroup},
    ApiEntry{12, "Heartbeat", 0, 4, &HandleHeartbeat, Rule(kReadGroup)},
    ApiEntry{13, "LeaveGroup", 0, 5, &HandleLeaveGroup, Rule(kReadGroup)},
    ApiEntry{14, "SyncGroup", 0, 5, &HandleSyncGroup, Rule(kReadGroup), kKeptByGroup},
    ApiEntry{15, "DescribeGroups", 0, 6, &HandleDescribeGroups, Rule(kDescribeGroup)},
    ApiEntry{16, "ListGroups", 0, 5, &HandleListGroups, Rule(kDescribeGroup, kDescribeCluster)},
    ApiEntry{17, "SaslHandshake", 0, 1, &HandleSaslHandshake, Rule::Open()},
    ApiEntry{18, "ApiVersions", 0, 5, &HandleApiVersions, Rule::Open()},
    ApiEntry{19, "CreateTopics", 2, 7, &HandleCreateTopics, Rule(kCreateTopic, kCreateCluster, kDescribeConfigsTopic),
             kListsConfigs},
    ApiEntry{20, "DeleteTopics", 1, 6, &HandleDeleteTopics, Rule(kDeleteTopic, kDeleteCluster, kDescribeTopic)},
    ApiEntry{21, "DeleteRecords", 0, 2, &HandleDeleteRecords, Rule(kDeleteTopic)},
    ApiEntry{22, "InitProducerId", 0, 5, &HandleInitProducerId,
             Rule(kWriteTransactionalId, kIdempotentWriteCluster, kWriteTopic)},
    ApiEntry{23, "OffsetForLeaderEpoch", 2, 4, &HandleOffsetForLeaderEpoch,
             Rule(kDescribeTopic, kClusterActionCluster)},
    ApiEntry{24, "AddPartitionsToTxn", 0, 5, &HandleAddPartitionsToTxn,
             Rule(kWriteTransactionalId, kWriteTopic, kClusterActionCluster)},
    ApiEntry{25, "AddOffsetsToTxn", 0, 4, &HandleAddOffsetsToTxn, Rule(kWriteTransactionalId, kReadGroup)},
    ApiEntry{26, "EndTxn", 0, 5, &HandleEndTxn, Rule(kWriteTransactionalId)},
    ApiEntry{27, "WriteTxnMarkers", 1, 2, &HandleWriteTxnMarkers, Rule(kAlterCluster, kClusterActionCluster)},
    ApiEntry{28, "TxnOffsetCommit", 0, 6, &HandleTxnOffsetCommit, Rule(kWriteTransactionalId, kReadGroup, kReadTopic)},
    ApiEntry{29, "DescribeAcls", 1, 3, &HandleDescribeAcls, Rule(kDescribeCluster)},
    ApiEntry{30, "CreateAcls", 1, 3, &HandleCreateAcls, Rule(kAlterCluster)},
    ApiEntry{31, "DeleteAcls", 1, 3, &HandleDeleteAcls, Rule(kAlterCluster)},
    ApiEntry{32, "DescribeConfigs", 1, 4, &HandleDescribeConfigs,
             Rule(kDescribeConfigsTopic, kDescribeConfigsGroup, kDescribeConfigsCluster), kListsConfigs},
    ApiEntry{33, "AlterConfigs", 0, 2, &HandleAlterConfigs,
             Rule(kAlterConfigsTopic, kAlterConfigsGroup, kAlterConfigsCluster)},
    ApiEntry{34, "AlterReplicaLogDirs", 1, 2, &HandleAlterReplicaLogDirs, Rule(kAlterCluster)},
    ApiEntry{35, "DescribeLogDirs", 1, 5, &HandleDescribeLogDirs, Rule(kDescribeCluster)},
    ApiEntry{36, "SaslAuthenticate", 0, 2, &HandleSaslAuthenticate, Rule::Open()},
    ApiEntry{37, "CreatePartitions", 0, 3, &HandleCreatePartitions, Rule(kAlterTopic)},
    ApiEntry{38, "CreateDelegationToken", 1, 3, &HandleCreateDelegationToken, Rule::Authenticated()},
    ApiEntry{39, "RenewDelegationToken", 1, 2, &HandleRenewDelegationToken, Rule::Authenticated()},
    ApiEntry{40, "ExpireDelegationToken", 1, 2, &HandleExpireDelegationToken, Rule::Authenticated()},
    ApiEntry{41, "DescribeDelegationToken", 1, 3, &HandleDescribeDelegationToken, Rule::Authenticated()},
    ApiEntry{42, "DeleteGroups", 0, 3, &HandleDeleteGroups, Rule(kDeleteGroup)},
    ApiEntry{43, "ElectLeaders", 0, 2, &HandleElectLeaders, Rule(kAlterCluster)},
    ApiEntry{44, "IncrementalAlterConfigs", 0, 1, &HandleIncrementalAlterConfigs,
             Rule(kAlterConfigsTopic, kAlterConfigsGroup, kAlterConfigsCluster)},
    ApiEntry{45, "AlterPartitionReassignments", 0, 1, &HandleAlterPartitionReassignments, Rule(kAlterCluster)},
    ApiEntry{46, "ListPartitionReassignments", 0, 0, &HandleListPartitionReassignments, Rule(kDescribeCluster)},
    ApiEntry{47, "OffsetDelete", 0, 0, &HandleOffsetDelete, Rule(kDeleteGroup, kReadTopic)},
    ApiEntry{48, "DescribeClientQuotas", 0, 1, &HandleDescribeClientQuotas, Rule(kDescribeConfigsCluster)},
    ApiEntry{49, "AlterClientQuotas", 0, 1, &HandleAlterClientQuotas, Rule(kAlterConfigsCluster)},
    ApiEntry{50, "DescribeUserScramCredentials", 0, 0, &HandleDescribeUserScramCredentials, Rule(kDescribeCluster)},
    ApiEntry{51, "AlterUserScramCredentials", 0, 0, &HandleAlterUserScramCredentials, Rule(kAlterCluster)},
    ApiEntry{55, "DescribeQuorum", 0, 2, &HandleDescribeQuorum, Rule(kDescribeCluster)},
    ApiEntry{57, "UpdateFeatures", 0, 2, &HandleUpdateFeatures, Rule(kAlterCluster)},
    ApiEntry{60, "DescribeCluster", 0, 2, &HandleDescribeCluster, Rule(kDescribeCluster)},
    ApiEntry{61, "DescribeProducers", 0, 0, &HandleDescribeProducers, Rule(kReadTopic)},
    ApiEntry{64, "UnregisterBroker", 0, 0, &HandleUnregisterBroker, Rule(kAlterCluster)},
    ApiEntry{65, "DescribeTransactions", 0, 0, &HandleDescribeTransactions,
             Rule(kDescribeTransactionalId, kDescribeTopic)},
    ApiEntry{66, "ListTransactions", 0, 2, &HandleListTransactions, Rule(kDescribeTransactionalId)},
    ApiEntry{68, "ConsumerGroupHeartbeat", 0, 1, &HandleConsumerGroupHeartbeat, Rule(kReadGroup, kDescribeTopic)},
    ApiEntry{69, "ConsumerGroupDescribe", 0, 1, &HandleConsumerGroupDescribe, Rule(kDescribeGroup, kDescribeTopic)},
    ApiEntry{74, "ListConfigResources", 0, 1, &HandleListConfigResources, Rule(kDescribeConfigsCluster)},
    ApiEntry{75, "DescribeTopicPartitions", 0, 0, &HandleDescribeTopicPartitions, Rule(kDescribeTopic)},
};

const ApiEntry kChronikAdmin{protocol::ChronikAdminRequest::kApiKey,
                             "ChronikAdmin",
                             0,
                             0,
                             [](CallPtr call) {
                               const auto& serve = call->services.security().admin;
                               serve(std::move(call));
                             },
                             Rule(kDescribeCluster, kDescribeConfigsCluster, kAlterCluster)};

constexpr int16_t kProduceKey = 0;
constexpr int16_t kOffsetCommitKey = 8;
constexpr int16_t kApiVersionsKey = 18;

// Only the time that the handler takes at once or in a CallScan is charged: decoding, checking and routing, but not
// the partitions' work.
void Serve(const ApiEntry& api, CallPtr call) {
  NameActivity(api.name);
  call->access.Begin(api.name, api.rule);
  if (api.rule.open()) return api.handle(std::move(call));
  const metadata::ImagePtr image = call->broker.cluster.image();
  Services& services = call->services;
  const ShardId shard = call->shard;
  if (call->session.state() != security::Session::State::kFixed) {
    const Status usable = call->session.CheckUsable(*image, services.Now(shard));
    if (!usable.ok()) return call->Close(usable.error().message);
  }
  if (!LeaseCovers(*call, call->times.began)) return CloseForEndedLease(*call);
  call->throttle.Begin(*image, call->header.client_id ? std::string_view(*call->header.client_id) : "");
  if (call->throttle.Find(metadata::QuotaKind::kRequestPercent) == nullptr) return api.handle(std::move(call));
  const Origin keeps_session = call->origin;
  Throttle throttle = call->throttle;
  const Instant began = services.Now(shard);
  api.handle(std::move(call));
  throttle.Charge(metadata::QuotaKind::kRequestPercent,
                  security::TokenBucket::Seconds(services.Now(shard) - began).count());
}

}  // namespace

std::span<const ApiEntry> Apis() {
  CHRONIK_CHECK(std::ranges::is_sorted(kApis, {}, &ApiEntry::key)) << "the APIs are not in the order of their keys";
  return kApis;
}

bool AnswerMayBeLarge(const Rows& rows, ByteView frame) {
  if (frame.size() < sizeof(int16_t)) return false;
  const ApiEntry* const api = rows.Find(LoadBig<int16_t>(frame.data()));
  return api != nullptr && api->cost.large_answer;
}

std::optional<int> PipelineOf(ByteView frame) {
  if (frame.size() < sizeof(int16_t)) return std::nullopt;
  const auto key = LoadBig<int16_t>(frame.data());
  return key == kProduceKey || key == kOffsetCommitKey ? std::optional<int>(key) : std::nullopt;
}

void Dispatch(Services& services, ShardId shard, Bytes frame, Call::AnswerSink sink, Origin origin) {
  const bool bare = origin.session && origin.session->expects_bare_message();
  const Bytes message = bare ? frame : Bytes();
  auto call = std::make_unique<Call>(services, shard, std::move(frame), std::move(sink), std::move(origin));
  if (bare) return HandleBareSaslMessage(std::move(call), message.text());
  if (const Status header = call->header.Decode(call->reader); !header.ok()) {
    return call->Close("a malformed request header: " + header.error().message);
  }
  const int16_t key = call->header.api_key;
  if (key == kChronikAdmin.key && call->version() == 0 && services.security().admin)
    return Serve(kChronikAdmin, std::move(call));
  const ApiEntry* const api = services.rows().Find(key);
  if (api == nullptr) return call->Close("unknown API key " + std::to_string(key));
  const int16_t version = call->version();
  if (version >= api->min_version && version <= api->max_version) return Serve(*api, std::move(call));
  if (key == kApiVersionsKey) {
    // A newer client: tell it in version 0 what is spoken, and it asks again (KIP-511).
    protocol::ApiVersionsResponse response;
    response.error_code = protocol::ToInt16(protocol::KafkaError::kUnsupportedVersion);
    response.api_keys.push_back({api->key, api->min_version, api->max_version});
    return call->ReplyInVersion(response, 0);
  }
  call->Close("version " + std::to_string(version) + " of " + std::string(api->name) +
              ", which is answered in versions " + std::to_string(api->min_version) + " to " +
              std::to_string(api->max_version));
}

}  // namespace chronik::api
