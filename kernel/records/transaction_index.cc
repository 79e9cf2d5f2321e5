// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/transaction_index.h"

#include <algorithm>

#include "kernel/base/invariant.h"

namespace chronik::records {
namespace {

bool EndsBefore(const AbortedTransaction& transaction, Offset offset) { return transaction.last_offset < offset; }

}  // namespace

void TransactionIndex::Begin(Offset first_offset) { open_.insert(first_offset); }

void TransactionIndex::End(ProducerId producer_id, Offset first_offset, Offset last_offset, bool commit) {
  CHRONIK_CHECK(open_.erase(first_offset) == 1) << "no transaction began at offset " << first_offset;
  if (commit) return;
  aborted_.push_back({producer_id, first_offset, last_offset, LastStableOffset(last_offset + 1)});
}

Offset TransactionIndex::LastStableOffset(Offset high_watermark) const {
  return open_.empty() ? high_watermark : std::min(*open_.begin(), high_watermark);
}

std::vector<AbortedTransaction> TransactionIndex::Aborted(Offset from, Offset end) const {
  std::vector<AbortedTransaction> found;
  for (auto at = std::lower_bound(aborted_.begin(), aborted_.end(), from, EndsBefore); at != aborted_.end(); ++at) {
    if (at->first_offset < end) found.push_back(*at);
    if (at->last_stable_offset >= end) break;
  }
  return found;
}

void TransactionIndex::Trim(Offset log_start) {
  aborted_.erase(aborted_.begin(), std::lower_bound(aborted_.begin(), aborted_.end(), log_start, EndsBefore));
  if (aborted_.size() < aborted_.capacity() / 4) aborted_.shrink_to_fit();
  trimmed_before_ = std::max(trimmed_before_, log_start);
}

bool TransactionIndex::IsAborted(const BatchView& batch) const {
  if (!batch.is_transactional() || batch.is_control()) return false;
  return std::ranges::any_of(Aborted(batch.base_offset(), batch.next_offset()), [&](const AbortedTransaction& t) {
    return t.producer_id == batch.producer_id() && t.first_offset <= batch.base_offset();
  });
}

}  // namespace chronik::records
