// SPDX-License-Identifier: Apache-2.0
// InitProducerId (key 22): an id for an idempotent producer; with a transactional id, that one's id and a new epoch, by
// its coordinator, which ends what an earlier instance left open (KIP-98, KIP-360).
#include "kernel/protocol/generated/init_producer_id.h"

#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"

namespace chronik::api {
namespace {

constexpr KnownErrors kKnown{.fenced_since = 4, .abortable_since = 5};

void InitTransactional(CallPtr call, const protocol::InitProducerIdRequest& request) {
  txn::InitProducer init;
  init.id = *request.transactional_id;
  init.timeout = std::chrono::milliseconds(request.transaction_timeout_ms);
  if (request.producer_id >= 0)
    init.has = txn::ProducerAndEpoch{ProducerId(request.producer_id), request.producer_epoch};
  const std::string id = init.id;
  AskTransaction<txn::InitProducerReply>(
      std::move(call), id, std::move(init),
      [id, is_new = request.producer_id < 0](CallPtr asked, const txn::InitProducerReply& reply) {
        // Operators abort a transaction in this way.
        if (is_new && reply.error == txn::TxnError::kConcurrentTransactions) {
          asked->access.NoteChange("end the transaction of '" + id + "'");
          asked->access.NoteResult(0);
        }
        protocol::InitProducerIdResponse response;
        response.error_code = ToCode(reply.error, kKnown, asked->version());
        if (reply.error == txn::TxnError::kNone) {
          response.producer_id = reply.producer.id.value;
          response.producer_epoch = reply.producer.epoch;
        }
        asked->Reply(response);
      });
}

}  // namespace

void HandleInitProducerId(CallPtr call) {
  protocol::InitProducerIdRequest request;
  if (!call->Decode(&request)) return;
  protocol::InitProducerIdResponse denial;
  denial.producer_epoch = -1;
  if (request.transactional_id) {
    if (!call->Authorize(denial, kWriteTransactionalId, *request.transactional_id)) return;
    return InitTransactional(std::move(call), request);
  }
  if (!call->access.AllowsAny(kWriteTopic) && !call->Authorize(denial, kIdempotentWriteCluster)) return;
  broker::Broker& broker = call->broker;
  // A producer that asks again with its old id gets a new one: it starts a new sequence (KIP-360).
  broker.transactions.AllocateProducerId([call = std::move(call)](Result<model::NewProducerId> id) mutable {
    protocol::InitProducerIdResponse response;
    if (id.ok()) {
      response.producer_id = id->id.value;
      response.producer_epoch = id->epoch;
    } else {
      // Without a transactional id there is no coordinator to look for, which is what Java's producer does at the
      // errors that name one; this one makes it ask again.
      response.error_code = protocol::ToInt16(protocol::KafkaError::kCoordinatorLoadInProgress);
    }
    call->Reply(response);
  });
}

}  // namespace chronik::api
