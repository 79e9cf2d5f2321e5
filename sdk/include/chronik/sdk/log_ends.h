// SPDX-License-Identifier: Apache-2.0
// LogEnds: checks a log store's operations against the two ends of their log. Unlike LogOutline it keeps nothing for
// each entry, so it suits logs of any length. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include <chronik/log_store.h>
#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

struct LogEnds {
  uint64_t first_index = 1;
  uint64_t end_index = 1;  // last_index + 1
  uint64_t last_term = 0;
  int64_t next_offset = 0;

  // Applies an operation of a group. False, and nothing changes, if it breaks a rule. The first entry of a replaced
  // suffix is not compared with its predecessor, which is not known here.
  bool Admit(const chr_log_op& op) {
    if (op.opcode == CHR_LOG_APPEND)
      return op.entry_count == 0 ? op.hard_state != nullptr : AdmitEntries({op.entries, op.entry_count});
    if (op.entry_count > 0 || op.hard_state != nullptr) return false;
    if (op.opcode == CHR_LOG_TRUNCATE_PREFIX && op.index <= end_index) {
      first_index = std::max(first_index, op.index);
      return true;
    }
    if (op.opcode == CHR_LOG_RESET && op.index > 0 && op.offset >= 0) {
      *this = {op.index, op.index, op.term, op.offset};
      return true;
    }
    return op.opcode == CHR_LOG_CHECKPOINT;
  }

  // Admit for a store with CHR_LOG_CAP_GAPS. After a truncation inside a gap, first_index is above that of the log.
  bool AdmitWithGaps(const chr_log_op& op) {
    const bool appends = op.opcode == CHR_LOG_APPEND && op.entry_count > 0;
    return appends ? AdmitEntries({op.entries, op.entry_count}, UINT32_MAX) : Admit(op);
  }

 private:
  static uint64_t FirstIndex(const chr_log_entry& entry) { return entry.index + 1 - std::max(entry.reserved, 1U); }

  bool AdmitEntries(std::span<const chr_log_entry> entries, uint32_t span_max = 0) {
    const chr_log_entry& first = entries.front();
    const uint64_t from = FirstIndex(first);
    if (from < first_index || first.base_offset < 0) return false;
    LogEnds next = from < end_index ? LogEnds{first_index, from, 0, first.base_offset} : *this;
    for (const chr_log_entry& entry : entries) {
      if (FirstIndex(entry) != next.end_index || entry.term < next.last_term || entry.base_offset != next.next_offset ||
          entry.base_offset > INT64_MAX - entry.offset_count || entry.reserved > span_max)
        return false;
      next = {first_index, entry.index + 1, entry.term, entry.base_offset + entry.offset_count};
    }
    *this = next;
    return true;
  }
};

CHRONIK_SDK_END
