// SPDX-License-Identifier: Apache-2.0
// InitProducerId: who gets a transactional id, and with which producer id and epoch.
#include "kernel/txn/coordinator.h"

namespace chronik::txn {
namespace {

constexpr size_t kMaxNewIdBytes = 1000;  // as of groups: ids are matched against patterns of clients

// A producer that says which id and epoch it has: is it the one that has the transactional id, or does it only not know
// yet that it was answered?
bool IsCurrent(const Transaction& t, const ProducerAndEpoch& has) {
  return has.id == t.producer && has.epoch == t.epoch;
}

bool IsRepetition(const Transaction& t, const ProducerAndEpoch& has) {
  if (t.last_epoch == -1 || has.epoch != t.last_epoch) return false;
  return has.id == t.producer || (has.id == t.previous_producer && t.epoch == 0);
}

// The epochs of its producer id are used up, or may have been issued before.
bool Rotates(const Transaction& t, const std::optional<ProducerAndEpoch>& has) {
  if (IsRetiring(t)) return true;
  if (!IsExhausted(t.epoch)) return false;
  return !has || IsCurrent(t, *has) || t.epoch == kMaxEpoch;
}

}  // namespace

bool Coordinator::NeedsProducerId(const InitProducer& request) const {
  const Entry* const entry = Find(request.id);
  if (entry == nullptr) return true;
  const Transaction& t = entry->durable;
  return t.state != State::kOngoing && !IsEnding(t.state) && Rotates(t, request.has);
}

Response Coordinator::Init(const InitProducer& request) {
  if (request.id.empty() || request.id.size() > kMaxIdBytes) return InitProducerReply{TxnError::kInvalidRequest, {}};
  if (request.timeout <= Milliseconds(0) || request.timeout > options_.max_timeout)
    return InitProducerReply{TxnError::kInvalidTransactionTimeout, {}};
  Entry* const entry = Find(request.id);
  if (entry == nullptr) {
    if (request.id.size() > kMaxNewIdBytes) return InitProducerReply{TxnError::kInvalidRequest, {}};
    if (size() >= options_.max_ids) return InitProducerReply{TxnError::kPolicyViolation, {}};
    if (!request.new_producer) return InitProducerReply{TxnError::kConcurrentTransactions, {}};
    Transaction fresh;
    fresh.producer = *request.new_producer;
    fresh.epoch = 0;
    fresh.timeout = request.timeout;
    Put(request.id, std::move(fresh));
    return InitProducerReply{TxnError::kNone, {*request.new_producer, 0}};
  }
  const Transaction& t = entry->durable;
  if (request.has && !IsCurrent(t, *request.has) && !IsRepetition(t, *request.has))
    return InitProducerReply{TxnError::kProducerFenced, {}};
  if (IsEnding(t.state)) return InitProducerReply{TxnError::kConcurrentTransactions, {}};
  if (t.state == State::kOngoing) {
    if (request.has && !IsCurrent(t, *request.has)) return InitProducerReply{TxnError::kProducerFenced, {}};
    output_->events.push_back({{"transaction", "fenced"},
                               request.id,
                               request.has
                                   ? "aborted: its producer asked for a new epoch after an error"
                                   : "aborted: a new producer or `transaction abort` took the transactional id"});
    // Whoever had it is fenced; the asker comes again once the transaction is ended.
    Fence(request.id, *entry, request.has.has_value());
    return InitProducerReply{TxnError::kConcurrentTransactions, {}};
  }
  return GoOn(*entry, request);
}

// Its transactions have ended.
InitProducerReply Coordinator::GoOn(Entry& entry, const InitProducer& request) {
  Transaction to = entry.durable;
  if (Rotates(to, request.has)) {
    if (!request.new_producer) return {TxnError::kConcurrentTransactions, {}};
    to.last_epoch = request.has ? request.has->epoch : int16_t{-1};
    to.previous_producer = std::exchange(to.producer, *request.new_producer);
    to.epoch = 0;
  } else if (!request.has) {
    to.last_epoch = -1;
    ++to.epoch;
  } else if (IsCurrent(to, *request.has)) {
    to.last_epoch = to.epoch;
    ++to.epoch;
  }  // else: it is told again
  to.state = State::kEmpty;
  to.timeout = request.timeout;
  to.started.reset();
  return {TxnError::kNone, {Put(request.id, std::move(to)).durable.producer, entry.durable.epoch}};
}

}  // namespace chronik::txn
