// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/transactions.h"

#include <algorithm>
#include <format>
#include <set>
#include <tuple>
#include <utility>

#include "kernel/metadata/acl.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/describe_acls.h"
#include "kernel/protocol/generated/describe_transactions.h"
#include "kernel/protocol/generated/find_coordinator.h"
#include "kernel/protocol/generated/init_producer_id.h"
#include "kernel/protocol/generated/list_transactions.h"
#include "kernel/protocol/generated/write_txn_markers.h"
#include "tools/ctl/configs.h"

namespace chronik::ctl {
namespace {

struct OpenWrites {
  std::map<std::pair<int64_t, TopicPartition>, Transaction::Writes> by_producer;
  size_t unread_partitions = 0;
};

void ReadProducers(const Globals& leader, const protocol::DescribeProducersRequest& request, OpenWrites& open) {
  for (const auto& topic : Ask<protocol::DescribeProducersResponse>(leader, request).topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) --open.unread_partitions;
      for (const auto& producer : partition.active_producers) {
        if (producer.current_txn_start_offset >= 0)
          open.by_producer[{producer.producer_id, {topic.name, partition.partition_index}}] = producer;
      }
    }
  }
}

OpenWrites FindOpenWrites(const KafkaCluster& cluster) {
  OpenWrites open;
  std::map<int32_t, std::vector<protocol::DescribeProducersRequest>> by_leader;
  for (const auto& topic : cluster.metadata().topics) {
    if (topic.is_internal && topic.name != "__consumer_offsets") continue;
    for (const auto& partition : topic.partitions) {
      auto& requests = by_leader[partition.leader_id];
      if (requests.empty() || requests.back().topics.size() == kResourcesPerRequest) requests.emplace_back();
      requests.back().topics.push_back({*topic.name, {partition.partition_index}});
      ++open.unread_partitions;
    }
  }
  for (const int32_t broker : cluster.Brokers()) {
    for (const auto& request : by_leader[broker]) ReadProducers(cluster.At(broker), request, open);
  }
  return open;
}

void ReadCoordinator(const KafkaCluster& cluster, int32_t broker, std::vector<Transaction>& transactions) {
  const auto listed = Ask<protocol::ListTransactionsResponse>(cluster.At(broker), protocol::ListTransactionsRequest());
  CheckKafka(listed.error_code, std::format("the transactions of node {}", broker));
  for (auto next = listed.transaction_states.begin(); next != listed.transaction_states.end();) {
    protocol::DescribeTransactionsRequest request;
    for (; next != listed.transaction_states.end() && request.transactional_ids.size() < kResourcesPerRequest; ++next)
      request.transactional_ids.push_back(next->transactional_id);
    for (const auto& state :
         Ask<protocol::DescribeTransactionsResponse>(cluster.At(broker), request).transaction_states) {
      if (state.error_code == protocol::ToInt16(protocol::KafkaError::kTransactionalIdNotFound)) continue;
      CheckKafka(state.error_code, "transaction '" + state.transactional_id + "'");
      transactions.push_back({state.transactional_id,
                              state.transaction_state,
                              state.producer_id,
                              broker,
                              state.transaction_start_time_ms,
                              state.transaction_timeout_ms,
                              {}});
      for (const auto& topic : state.topics) {
        for (const int32_t index : topic.partitions)
          transactions.back().partitions[{topic.topic, index}] = std::nullopt;
      }
    }
  }
}

// The leader and its epoch for each partition of the coordinators' log; no value if one of them is not known.
std::optional<std::vector<std::pair<int32_t, int32_t>>> TransactionCoordinators(const KafkaCluster& cluster) {
  std::vector<std::pair<int32_t, int32_t>> leaders;
  try {
    for (const auto& partition : cluster.Topic("__transaction_state").partitions) {
      if (std::ranges::count(cluster.Brokers(), partition.leader_id) == 0) return std::nullopt;
      leaders.emplace_back(partition.leader_id, partition.leader_epoch);
    }
  } catch (const AccessDenied&) {
    return std::nullopt;
  } catch (const Failure& failure) {
    if (failure.code != kNotFound) throw;
  }
  return leaders;
}

// Tries the wildcard, and each name that an ACL denies to some principal.
bool MayDescribeAllIds(const Globals& globals) {
  protocol::DescribeAclsRequest filter;
  filter.resource_type_filter = static_cast<int8_t>(metadata::ResourceType::kTransactionalId);
  filter.pattern_type_filter = static_cast<int8_t>(metadata::PatternType::kAny);
  filter.operation = static_cast<int8_t>(metadata::AclOperation::kAny);
  filter.permission_type = static_cast<int8_t>(metadata::AclPermission::kDeny);
  const auto denials = Ask<protocol::DescribeAclsResponse>(globals, filter);
  if (denials.error_code != 0) return denials.error_code == protocol::ToInt16(protocol::KafkaError::kSecurityDisabled);
  protocol::DescribeTransactionsRequest request{{"*"}};
  for (const auto& resource : denials.resources) request.transactional_ids.push_back(resource.resource_name);
  return std::ranges::none_of(
      Ask<protocol::DescribeTransactionsResponse>(globals, request).transaction_states, [](const auto& state) {
        return state.error_code == protocol::ToInt16(protocol::KafkaError::kTransactionalIdAuthorizationFailed);
      });
}

// Listings silently leave out the ids that the client may not describe, and those whose coordinator is down or moves.
bool SawAllTransactions(const Globals& globals, const KafkaCluster& before) {
  const auto coordinators = TransactionCoordinators(before);
  return MayDescribeAllIds(globals) && coordinators && coordinators == TransactionCoordinators(KafkaCluster(globals));
}

// Adds the writes that no coordinator knows. Most of them have ended since they were read, so this reads them again.
void AddOrphans(const Globals& globals, const KafkaCluster& cluster, OpenWrites orphans,
                std::vector<Transaction>& transactions) {
  const auto now = FindOpenWrites(cluster).by_producer;
  std::erase_if(orphans.by_producer, [&now](const auto& entry) {
    return !now.contains(entry.first) ||
           now.at(entry.first).current_txn_start_offset != entry.second.current_txn_start_offset;
  });
  std::set<std::string> topics;
  for (const auto& [key, writes] : orphans.by_producer) topics.insert(key.second.first);
  bool certain = SawAllTransactions(globals, cluster);
  std::set<std::string> linked;  // their coordinators are in the link's source
  try {
    linked = LinkedTopics(globals, topics);
  } catch (const AccessDenied&) {
    certain = false;
  }
  std::map<int64_t, Transaction> by_producer;
  for (const auto& [key, writes] : orphans.by_producer) {
    if (!linked.contains(key.second.first)) by_producer[key.first].partitions[key.second] = writes;
  }
  for (auto& [producer, transaction] : by_producer) {
    transaction.producer_id = producer;
    transaction.state = certain ? kHangingState : kHiddenState;
    transactions.push_back(std::move(transaction));
  }
}

void FenceProducer(const Globals& globals, const KafkaCluster& cluster, const Transaction& transaction) {
  constexpr int8_t kTransactionKey = 1;
  constexpr int16_t kInitProducerIdVersion = 5;
  const std::string subject = "transaction '" + transaction.id + "'";
  const protocol::FindCoordinatorRequest find{"", kTransactionKey, {transaction.id}};
  const auto coordinator = Ask<protocol::FindCoordinatorResponse>(globals, find).coordinators.at(0);
  CheckKafka(coordinator.error_code, subject);
  const protocol::InitProducerIdRequest request{transaction.id, transaction.timeout_ms};
  const int16_t code =
      Ask<protocol::InitProducerIdResponse>(cluster.At(coordinator.node_id), request, kInitProducerIdVersion)
          .error_code;
  if (code == protocol::ToInt16(protocol::KafkaError::kConcurrentTransactions))
    throw StaleMetadata(kNotInTime, subject + " is still being aborted");
  CheckKafka(code, subject);
}

void WriteAbortMarker(const KafkaCluster& cluster, const TopicPartition& partition, const Transaction::Writes& writes) {
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = writes.producer_id;
  marker.producer_epoch = static_cast<int16_t>(writes.producer_epoch);
  marker.coordinator_epoch = std::max(writes.coordinator_epoch, 0);  // -1 before the producer's first marker
  marker.topics.push_back({partition.first, {partition.second}});
  const auto response = Ask<protocol::WriteTxnMarkersResponse>(cluster.AtLeader(partition), request);
  CheckKafka(response.markers.at(0).topics.at(0).partitions.at(0).error_code,
             std::format("{}-{}", partition.first, partition.second));
}

}  // namespace

TransactionSurvey SurveyTransactions(const Globals& globals) {
  TransactionSurvey survey;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    OpenWrites open = FindOpenWrites(cluster);
    survey = {{}, open.unread_partitions};
    for (const int32_t broker : cluster.Brokers()) ReadCoordinator(cluster, broker, survey.transactions);
    for (Transaction& transaction : survey.transactions) {
      if (!transaction.open()) transaction.partitions.clear();
      for (auto& [partition, writes] : transaction.partitions) {
        if (auto found = open.by_producer.extract({transaction.producer_id, partition})) writes = found.mapped();
      }
    }
    if (!open.by_producer.empty()) AddOrphans(globals, cluster, std::move(open), survey.transactions);
    return kOk;
  });
  std::ranges::sort(survey.transactions, {},
                    [](const Transaction& each) { return std::tie(each.start_ms, each.producer_id); });
  return survey;
}

void AbortTransaction(const Globals& globals, const Transaction& transaction) {
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    if (transaction.state == kHangingState) {
      for (const auto& [partition, writes] : transaction.partitions) WriteAbortMarker(cluster, partition, *writes);
    } else {
      FenceProducer(globals, cluster, transaction);
    }
    return kOk;
  });
}

}  // namespace chronik::ctl
