// SPDX-License-Identifier: Apache-2.0
// The kernel's APIs: one table, which ApiVersions replies with and Dispatch looks up. Features add to it (rows.h).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/api/call.h"

namespace chronik::api {

// Whether the answer to a request may be far larger than the request: see Cost.
bool AnswerMayBeLarge(const Rows& rows, ByteView frame);

// See server::Dispatcher. Produce and OffsetCommit each have a pipeline, so that the requests of one connection can
// share a sync.
std::optional<int> PipelineOf(ByteView frame);

// Decodes the header and runs the handler, on the call's shard.
void Dispatch(Services& services, ShardId shard, Bytes frame, Call::AnswerSink sink, Origin origin = {});

// Leaves the first item of each key. For what clients name: the answer to it may be thousands of times as large as its
// name, and whoever names it twice is answered once.
template <class Item, class KeyOf>
void DropRepeated(std::vector<Item>& items, KeyOf key_of) {
  std::set<decltype(key_of(items.front()))> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(key_of(item)).second; });
}

void HandleProduce(CallPtr call);
void HandleFetch(CallPtr call);
void HandleListOffsets(CallPtr call);
void HandleMetadata(CallPtr call);
void HandleFindCoordinator(CallPtr call);
void HandleOffsetCommit(CallPtr call);
void HandleTxnOffsetCommit(CallPtr call);
void HandleOffsetFetch(CallPtr call);
void HandleOffsetDelete(CallPtr call);
void HandleDescribeGroups(CallPtr call);
void HandleListGroups(CallPtr call);
void HandleDeleteGroups(CallPtr call);
void HandleConsumerGroupHeartbeat(CallPtr call);
void HandleConsumerGroupDescribe(CallPtr call);
void HandleJoinGroup(CallPtr call);
void HandleHeartbeat(CallPtr call);
void HandleLeaveGroup(CallPtr call);
void HandleSyncGroup(CallPtr call);
void HandleApiVersions(CallPtr call);
void HandleCreateTopics(CallPtr call);
void HandleDeleteRecords(CallPtr call);
void HandleDeleteTopics(CallPtr call);
void HandleInitProducerId(CallPtr call);
void HandleOffsetForLeaderEpoch(CallPtr call);
void HandleDescribeConfigs(CallPtr call);
void HandleAlterConfigs(CallPtr call);
void HandleIncrementalAlterConfigs(CallPtr call);
void HandleCreatePartitions(CallPtr call);
void HandleUnregisterBroker(CallPtr call);
void HandleUpdateFeatures(CallPtr call);
void HandleDescribeCluster(CallPtr call);
void HandleDescribeProducers(CallPtr call);
void HandleElectLeaders(CallPtr call);
void HandleAlterPartitionReassignments(CallPtr call);
void HandleListPartitionReassignments(CallPtr call);
void HandleAlterReplicaLogDirs(CallPtr call);
void HandleDescribeLogDirs(CallPtr call);
void HandleAddPartitionsToTxn(CallPtr call);
void HandleAddOffsetsToTxn(CallPtr call);
void HandleEndTxn(CallPtr call);
void HandleWriteTxnMarkers(CallPtr call);
void HandleDescribeTransactions(CallPtr call);
void HandleListTransactions(CallPtr call);
void HandleDescribeQuorum(CallPtr call);
void HandleListConfigResources(CallPtr call);
void HandleDescribeTopicPartitions(CallPtr call);
void HandleSaslHandshake(CallPtr call);
void HandleSaslAuthenticate(CallPtr call);
void HandleDescribeAcls(CallPtr call);
void HandleCreateAcls(CallPtr call);
void HandleDeleteAcls(CallPtr call);
void HandleDescribeClientQuotas(CallPtr call);
void HandleAlterClientQuotas(CallPtr call);
void HandleDescribeUserScramCredentials(CallPtr call);
void HandleAlterUserScramCredentials(CallPtr call);
void HandleCreateDelegationToken(CallPtr call);
void HandleRenewDelegationToken(CallPtr call);
void HandleExpireDelegationToken(CallPtr call);
void HandleDescribeDelegationToken(CallPtr call);
// After SaslHandshake v0 a frame is a SASL message, without a request header.
void HandleBareSaslMessage(CallPtr call, std::string_view message);

}  // namespace chronik::api
