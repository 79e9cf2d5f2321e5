// SPDX-License-Identifier: Apache-2.0
// DescribeTransactions (key 65): each transactional id by its coordinator, which clients look for first.
#include "kernel/protocol/generated/describe_transactions.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/api/distinct.h"
#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"

namespace chronik::api {
namespace {

using protocol::DescribeTransactionsResponse;

DescribeTransactionsResponse::TransactionState ToWire(const Call& call, const std::string& id,
                                                      const txn::DescribeTransactionReply& reply) {
  DescribeTransactionsResponse::TransactionState out;
  out.error_code = static_cast<int16_t>(reply.error);
  out.transactional_id = id;
  if (reply.error != txn::TxnError::kNone) return out;
  const txn::Transaction& transaction = reply.transaction;
  out.transaction_state = std::string(txn::StateName(transaction.state));
  out.transaction_timeout_ms = static_cast<int32_t>(transaction.timeout.count());
  out.transaction_start_time_ms = transaction.started ? transaction.started->time_since_epoch().count() : -1;
  out.producer_id = transaction.producer.value;
  out.producer_epoch = transaction.epoch;
  for (const auto& [topic, partition] : transaction.partitions) {  // ascending by topic
    if (!call.access.Allows(kDescribeTopic, topic)) continue;
    if (out.topics.empty() || out.topics.back().topic != topic) out.topics.push_back({topic, {}});
    out.topics.back().partitions.push_back(partition);
  }
  return out;
}

struct Gathering {
  CallPtr call;
  DescribeTransactionsResponse response;
  size_t missing = 0;
};

}  // namespace

void HandleDescribeTransactions(CallPtr call) {
  protocol::DescribeTransactionsRequest request;
  if (!call->Decode(&request)) return;
  const std::vector<std::string> ids = Distinct(request.transactional_ids);
  broker::Broker& broker = call->broker;
  auto all = std::make_shared<Gathering>(Gathering{std::move(call), {}, 1});
  all->response.transaction_states.resize(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) {
    all->response.transaction_states[i].transactional_id = ids[i];
    if (IsDenied(all->response.transaction_states[i], all->call->access.Check(kDescribeTransactionalId, ids[i])))
      continue;
    ++all->missing;
    broker.transactions.AskTransactionCoordinator(
        ids[i], txn::DescribeTransaction{ids[i]}, [all, i, id = ids[i]](const txn::Response& response) {
          all->response.transaction_states[i] =
              ToWire(*all->call, id, std::get<txn::DescribeTransactionReply>(response));
          if (--all->missing == 0) all->call->Reply(all->response);
        });
  }
  if (--all->missing == 0) all->call->Reply(all->response);
}

}  // namespace chronik::api
