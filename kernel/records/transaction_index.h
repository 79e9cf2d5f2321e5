// SPDX-License-Identifier: Apache-2.0
// The transactions of one partition, as far as they are committed to its log: which are open, and which were aborted.
// It is what a reader of committed data has to know (KIP-98). A function of the log alone.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/records/batch.h"

namespace chronik::records {

// A transaction whose records a read_committed reader skips.
struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;
  Offset last_offset;         // of its marker
  Offset last_stable_offset;  // once it was ended: every transaction that ends later begins here or behind
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

class TransactionIndex {
 public:
  void Begin(Offset first_offset);
  // The marker at `last_offset` ends the transaction that began at `first_offset`.
  void End(ProducerId producer_id, Offset first_offset, Offset last_offset, bool commit);

  // Everything below is decided, given that everything below `high_watermark` is known.
  Offset LastStableOffset(Offset high_watermark) const;
  // Those with records in [from, end), by the offsets of their markers.
  std::vector<AbortedTransaction> Aborted(Offset from, Offset end) const;
  bool IsAborted(const BatchView& batch) const;
  // Nothing below `log_start` is read any more, or has aborted records.
  void Trim(Offset log_start);
  Offset trimmed_before() const { return trimmed_before_; }

  // Of a snapshot: `aborted` is ascending by last_offset.
  void Restore(std::vector<AbortedTransaction> aborted) { aborted_ = std::move(aborted); }
  const std::vector<AbortedTransaction>& aborted() const { return aborted_; }
  size_t open() const { return open_.size(); }

 private:
  Offset trimmed_before_{0};
  std::set<Offset> open_;                    // their first offsets
  std::vector<AbortedTransaction> aborted_;  // ascending by last_offset
};

}  // namespace chronik::records
