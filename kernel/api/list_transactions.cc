// SPDX-License-Identifier: Apache-2.0
// ListTransactions (key 66): the transactional ids whose coordinators are on this broker; clients ask every broker.
#include "kernel/protocol/generated/list_transactions.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/api/distinct.h"
#include "kernel/api/table.h"
#include "kernel/api/transaction_call.h"
#include "kernel/base/regular_expression.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {

void HandleListTransactions(CallPtr call) {
  protocol::ListTransactionsRequest request;
  if (!call->Decode(&request)) return;
  protocol::ListTransactionsResponse response;
  txn::ListTransactions list;
  if (!request.state_filters.empty()) list.states.emplace();
  for (std::string& name : Distinct(request.state_filters)) {
    if (const auto state = txn::StateNamed(name)) {
      list.states->insert(*state);
    } else {
      response.unknown_state_filters.push_back(std::move(name));
    }
  }
  if (const std::string text = request.transactional_id_pattern.value_or(""); !text.empty()) {
    const Result<RegularExpression> pattern = CompileExpression(text);
    if (!pattern) {
      response.error_code = protocol::ToInt16(protocol::KafkaError::kInvalidRegularExpression);
      return call->Reply(response);
    }
    list.pattern = *pattern;
  }
  if (std::vector<int64_t>& ids = request.producer_id_filters; !ids.empty()) {
    std::sort(ids.begin(), ids.end());
    list.producers = std::make_shared<const std::vector<int64_t>>(std::move(ids));
  }
  if (request.duration_filter >= 0) list.longer_than = std::chrono::milliseconds(request.duration_filter);
  broker::Broker& broker = call->broker;
  broker.transactions.ListTransactions(std::move(list), [call = std::move(call), response = std::move(response)](
                                                            const txn::ListTransactionsReply& reply) mutable {
    response.error_code = static_cast<int16_t>(reply.error);
    for (const auto& one : reply.transactions) {
      if (!call->access.Allows(kDescribeTransactionalId, one.id)) continue;
      response.transaction_states.push_back({one.id, one.producer.value, std::string(txn::StateName(one.state))});
    }
    call->Reply(response);
  });
}

}  // namespace chronik::api
