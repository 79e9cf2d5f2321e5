// SPDX-License-Identifier: Apache-2.0
// QueuedOp: a log store's operation that outlives the call of submit or rewrite.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include <chronik/log_store.h>
#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

// It copies the arrays and no payload: those bytes stay valid until the completion (LS-9). Move-only.
class QueuedOp {
 public:
  explicit QueuedOp(const chr_log_op& op) : op_(op), entries_(op.entries, op.entries + op.entry_count) {
    for (const chr_log_entry& entry : entries_) bufs_.insert(bufs_.end(), entry.bufs, entry.bufs + entry.buf_count);
    const chr_buf* next = bufs_.data();
    for (chr_log_entry& entry : entries_) {
      entry.bufs = next;
      next += entry.buf_count;
    }
    if (op.hard_state != nullptr) hard_state_ = std::make_unique<chr_hard_state>(*op.hard_state);
    op_.entries = entries_.data();
    op_.hard_state = hard_state_.get();
  }

  const chr_log_op& operator*() const { return op_; }
  const chr_log_op* operator->() const { return &op_; }
  std::span<const chr_log_entry> entries() const { return entries_; }

 private:
  chr_log_op op_;
  std::vector<chr_log_entry> entries_;
  std::vector<chr_buf> bufs_;
  std::unique_ptr<chr_hard_state> hard_state_;
};

CHRONIK_SDK_END
