// SPDX-License-Identifier: Apache-2.0
// EndTxn (key 26): commit or abort. Answered once that is decided; the markers follow, and the producer's next
// transaction waits for them. From version 5 on every transaction has an epoch of its own (KIP-890).
#include "kernel/protocol/generated/end_txn.h"

#include <utility>

#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"

namespace chronik::api {
namespace {

constexpr KnownErrors kKnown{.fenced_since = 2, .abortable_since = 4};
constexpr int16_t kFirstOfV2 = 5;

}  // namespace

void HandleEndTxn(CallPtr call) {
  protocol::EndTxnRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(protocol::EndTxnResponse(), kWriteTransactionalId, request.transactional_id)) return;
  txn::EndTransaction end;
  end.id = request.transactional_id;
  end.producer = {ProducerId(request.producer_id), request.producer_epoch};
  end.commit = request.committed;
  end.client_version = call->version() >= kFirstOfV2 ? 2 : 0;
  AskTransaction<txn::EndTransactionReply>(std::move(call), request.transactional_id, std::move(end),
                                           [](CallPtr asked, const txn::EndTransactionReply& reply) {
                                             protocol::EndTxnResponse response;
                                             response.error_code = ToCode(reply.error, kKnown, asked->version());
                                             if (reply.error == txn::TxnError::kNone) {
                                               response.producer_id = reply.producer.id.value;
                                               response.producer_epoch = reply.producer.epoch;
                                             }
                                             asked->Reply(response);
                                           });
}

}  // namespace chronik::api
