// SPDX-License-Identifier: Apache-2.0
// DescribeTransactions and ListTransactions.
#include <algorithm>

#include "kernel/txn/coordinator.h"

namespace chronik::txn {

Response Coordinator::Describe(const DescribeTransaction& request) const {
  DescribeTransactionReply reply{TxnError::kNone, request.id, {}};
  const Entry* const entry = Find(request.id);
  if (request.id.empty()) {
    reply.error = TxnError::kInvalidRequest;
  } else if (entry == nullptr) {
    reply.error = TxnError::kTransactionalIdNotFound;
  } else {
    reply.transaction = entry->durable;
    if (IsEnding(entry->durable.state)) reply.transaction.partitions = entry->unmarked;
  }
  return reply;
}

Response Coordinator::List(const ListTransactions& request) const {
  ListTransactionsReply reply;
  for (const auto& [id, entry] : entries_) {
    const Transaction& t = entry.durable;
    if (request.states && !request.states->contains(t.state)) continue;
    if (request.producers && !std::ranges::binary_search(*request.producers, t.producer.value)) continue;
    if (request.longer_than && (!t.started || now_.wall - *t.started <= *request.longer_than)) continue;
    if (request.pattern && !MatchesAll(request.pattern, id)) continue;
    reply.transactions.push_back({id, t.producer, t.state});
  }
  return reply;
}

}  // namespace chronik::txn
