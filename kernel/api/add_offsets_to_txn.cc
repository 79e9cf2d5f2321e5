// SPDX-License-Identifier: Apache-2.0
// AddOffsetsToTxn (key 25): the partition of `__consumer_offsets` that has the group's offsets joins the transaction.
#include "kernel/protocol/generated/add_offsets_to_txn.h"

#include <utility>

#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"
#include "kernel/metadata/image.h"

namespace chronik::api {
namespace {

constexpr KnownErrors kKnown{.fenced_since = 2, .abortable_since = 4};

void Add(CallPtr call, const protocol::AddOffsetsToTxnRequest& request) {
  const auto partition = call->broker.groups.CoordinatorOf(request.group_id);
  const metadata::TopicPtr topic = partition ? call->broker.cluster.image()->FindTopic(partition->topic) : nullptr;
  if (!topic) {
    protocol::AddOffsetsToTxnResponse response;
    response.error_code = protocol::ToInt16(protocol::KafkaError::kCoordinatorNotAvailable);
    return call->Reply(response);
  }
  txn::AddPartitions add;
  add.id = request.transactional_id;
  add.producer = {ProducerId(request.producer_id), request.producer_epoch};
  add.partitions.emplace(topic->name, partition->partition.value);
  const std::string id = add.id;
  AskTransaction<txn::AddPartitionsReply>(std::move(call), id, std::move(add),
                                          [](CallPtr asked, const txn::AddPartitionsReply& reply) {
                                            protocol::AddOffsetsToTxnResponse answer;
                                            answer.error_code = ToCode(reply.error, kKnown, asked->version());
                                            asked->Reply(answer);
                                          });
}

}  // namespace

// A producer may be the first to name a group: clients look for its coordinator only after this.
void HandleAddOffsetsToTxn(CallPtr call) {
  protocol::AddOffsetsToTxnRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(protocol::AddOffsetsToTxnResponse(), kWriteTransactionalId, request.transactional_id)) return;
  if (!call->Authorize(protocol::AddOffsetsToTxnResponse(), kReadGroup, request.group_id)) return;
  if (call->broker.groups.CoordinatorOf(request.group_id)) return Add(std::move(call), request);
  broker::Broker& broker = call->broker;
  broker.groups.PrepareGroups(
      [call = std::move(call), request = std::move(request)](const Status&) mutable { Add(std::move(call), request); });
}

}  // namespace chronik::api
