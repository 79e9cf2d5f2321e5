// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/transaction_gate.h"

#include <algorithm>

#include "kernel/base/invariant.h"

namespace chronik::partition {
namespace {

// A transaction of V2 may begin while the markers of the one before are being written: that takes a few milliseconds,
// and a client would wait longer before it tries again.
constexpr std::chrono::milliseconds kTryAgainAfter{20};
constexpr uint32_t kTriesMax = 5;

}  // namespace

void TransactionGate::Ask(model::TransactionQuestion question, Waiter waiter) {
  const auto [at, added] = asked_.try_emplace(question.producer_id);
  CHRONIK_CHECK(added) << "producer " << question.producer_id.value << " waits already";
  at->second.question = std::move(question);
  at->second.waiters.push_back(std::move(waiter));
  Send(at->second);
}

void TransactionGate::Join(ProducerId producer, Waiter waiter) {
  asked_.at(producer).waiters.push_back(std::move(waiter));
}

void TransactionGate::OnMarker(ProducerId producer) {
  if (asked_.empty()) return;
  const auto found = asked_.find(producer);
  if (found != asked_.end()) found->second.stale = true;
}

void TransactionGate::FailAll(const Error& error) {
  for (auto& [producer, asked] : std::exchange(asked_, {})) {
    for (Waiter& waiter : asked.waiters) waiter(error, asked.question.producer_epoch);
  }
}

void TransactionGate::Send(Asked& asked) {
  asked.number = ++last_number_;
  asked.stale = false;
  coordinators_.AskTransaction(
      here_, asked.question,
      [gate = weak_from_this(), producer = asked.question.producer_id, number = asked.number](const Status& status) {
        if (const auto alive = gate.lock()) alive->OnAnswer(producer, number, status);
      });
}

void TransactionGate::SendLater(ProducerId producer, uint64_t number) {
  executor_.Schedule(kTryAgainAfter, [gate = weak_from_this(), producer, number] {
    const auto alive = gate.lock();
    if (!alive) return;
    const auto found = alive->asked_.find(producer);
    if (found != alive->asked_.end() && found->second.number == number) alive->Send(found->second);
  });
}

void TransactionGate::OnAnswer(ProducerId producer, uint64_t number, const Status& status) {
  const auto found = asked_.find(producer);
  if (found == asked_.end() || found->second.number != number) return;
  Asked& asked = found->second;
  if (asked.stale) return Send(asked);
  const bool too_early =
      !status.ok() && status.error().code == ErrorCode::kConcurrentTransactions && asked.question.add;
  if (too_early && ++asked.tries < kTriesMax) return SendLater(producer, number);
  auto answered = asked_.extract(found);
  for (Waiter& waiter : answered.mapped().waiters) waiter(status, answered.mapped().question.producer_epoch);
}

}  // namespace chronik::partition
