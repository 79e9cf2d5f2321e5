// SPDX-License-Identifier: Apache-2.0
// AddPartitionsToTxn (key 24): one transaction of a client up to version 3, any number of them, asked for by brokers,
// later.
#include "kernel/protocol/generated/add_partitions_to_txn.h"

#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"

namespace chronik::api {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using TopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

constexpr KnownErrors kKnown{.fenced_since = 2, .abortable_since = 5};
constexpr int16_t kFirstOfBrokers = 4;

struct Asked {
  std::string id;
  bool verify_only = false;
  txn::ProducerAndEpoch producer;
  std::set<txn::PartitionName> partitions;
  TopicResults results;  // to be filled
  bool unknown = false;  // one of the partitions does not exist or is denied: none is added
  bool again = false;    // the request names its id before: brokers do not, and it could cost much
};

// Brokers may add any partition.
Asked Take(const Call& call, const metadata::MetadataImage& image, std::string id, txn::ProducerAndEpoch producer,
           bool verify_only, const std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>& topics) {
  Asked asked{std::move(id), verify_only, producer, {}, {}};
  const bool client = call.version() < kFirstOfBrokers;
  const int16_t all_denied = client ? call.access.Check(kWriteTransactionalId, asked.id) : int16_t{0};
  asked.unknown = all_denied != 0;
  for (const auto& topic : topics) {
    const auto found = FindTopic(image, false, {}, topic.name);
    auto& out = asked.results.emplace_back();
    out.name = topic.name;
    const int16_t denied = client && all_denied == 0 ? call.access.Check(kWriteTopic, topic.name) : all_denied;
    for (const int32_t index : topic.partitions) {
      const int16_t code = CodeOfPartition(denied, found.ok() ? FindPartition(**found, index) : found.error());
      asked.unknown |= code != 0;
      out.results_by_partition.push_back({index, code});
      asked.partitions.emplace(topic.name, index);
    }
  }
  return asked;
}

// To every partition that has none yet.
void SetError(TopicResults& results, int16_t code) {
  for (auto& topic : results) {
    for (auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code == 0) partition.partition_error_code = code;
    }
  }
}

void SetMissing(TopicResults& results, const std::set<txn::PartitionName>& missing, int16_t code) {
  for (auto& topic : results) {
    for (auto& partition : topic.results_by_partition) {
      if (missing.contains({topic.name, partition.partition_index})) partition.partition_error_code = code;
    }
  }
}

// All transactions of the request, gathered.
struct Gathering {
  CallPtr call;
  std::vector<Asked> asked;
  size_t missing = 0;

  void Finish() {
    AddPartitionsToTxnResponse response;
    if (call->version() < kFirstOfBrokers) {
      response.results_by_topic_v3_and_below = std::move(asked.front().results);
    } else {
      for (Asked& one : asked) response.results_by_transaction.push_back({one.id, std::move(one.results)});
    }
    call->Reply(response);
  }
};

void OnAnswer(Gathering& all, Asked& asked, const txn::Response& response) {
  const int16_t version = all.call->version();
  if (const auto* const verified = std::get_if<txn::VerifyPartitionsReply>(&response)) {
    if (verified->error != txn::TxnError::kNone) {
      SetError(asked.results, ToCode(verified->error, kKnown, version));
    } else {
      SetMissing(asked.results, verified->missing, ToCode(txn::TxnError::kTransactionAbortable, kKnown, version));
    }
  } else {
    SetError(asked.results, ToCode(std::get<txn::AddPartitionsReply>(response).error, kKnown, version));
  }
  if (--all.missing == 0) all.Finish();
}

void AskAll(CallPtr call, std::vector<Asked> asked) {
  broker::Broker& broker = call->broker;
  auto all = std::make_shared<Gathering>(Gathering{std::move(call), std::move(asked), 1});
  for (Asked& one : all->asked) {
    if (one.unknown || one.again) {
      SetError(one.results, protocol::ToInt16(one.again ? protocol::KafkaError::kInvalidRequest
                                                        : protocol::KafkaError::kOperationNotAttempted));
      continue;
    }
    ++all->missing;
    txn::Request request;
    if (one.verify_only) {
      request = txn::VerifyPartitions{one.id, one.producer, one.partitions};
    } else {
      request = txn::AddPartitions{one.id, one.producer, one.partitions, 0};
    }
    broker.transactions.AskTransactionCoordinator(
        one.id, std::move(request), [all, &one](const txn::Response& response) { OnAnswer(*all, one, response); });
  }
  if (--all->missing == 0) all->Finish();
}

}  // namespace

void HandleAddPartitionsToTxn(CallPtr call) {
  AddPartitionsToTxnRequest request;
  if (!call->Decode(&request)) return;
  if (call->version() >= kFirstOfBrokers && !call->Authorize(AddPartitionsToTxnResponse(), kClusterActionCluster))
    return;
  const metadata::ImagePtr image = call->broker.cluster.image();
  std::vector<Asked> asked;
  if (call->version() < kFirstOfBrokers) {
    const txn::ProducerAndEpoch producer{ProducerId(request.v3_and_below_producer_id),
                                         request.v3_and_below_producer_epoch};
    asked.push_back(
        Take(*call, *image, request.v3_and_below_transactional_id, producer, false, request.v3_and_below_topics));
  }
  std::unordered_set<std::string_view> ids;
  for (const auto& one : request.transactions) {
    asked.push_back(Take(*call, *image, one.transactional_id, {ProducerId(one.producer_id), one.producer_epoch},
                         one.verify_only, one.topics));
    asked.back().again = !ids.insert(one.transactional_id).second;
  }
  AskAll(std::move(call), std::move(asked));
}

}  // namespace chronik::api
