// SPDX-License-Identifier: Apache-2.0
#include "kernel/log/slice.h"

#include <cstring>

#include "kernel/base/file_bytes.h"
#include "kernel/log/gap.h"

namespace chronik::log {
namespace {

// The payload as one block: shared where the store keeps it in one piece, else copied together.
Bytes Payload(const chr_log_store& table, void* store, const chr_log_entry& entry) {
  if (entry.buf_count == 1 && entry.bufs[0].owner != nullptr) {
    Bytes shared = Bytes::Share(entry.bufs[0]);
    chr_log_location at{};
    const bool in_file = CHR_HAS(chr_log_store, &table, locate) && table.locate(store, entry.bufs, &at) == CHR_OK;
    return in_file ? WithLocation(std::move(shared), {at.fd, at.position}) : std::move(shared);
  }
  size_t size = 0;
  for (uint32_t i = 0; i < entry.buf_count; ++i) size += entry.bufs[i].size;
  uint8_t* out = nullptr;
  Bytes body = Bytes::Allocate(size, &out);
  for (uint32_t i = 0; i < entry.buf_count; ++i) {
    if (entry.bufs[i].size == 0) continue;
    std::memcpy(out, entry.bufs[i].data, entry.bufs[i].size);
    out += entry.bufs[i].size;
  }
  return body;
}

}  // namespace

std::vector<Entry> CopyEntries(const chr_log_store& table, void* store, const chr_log_slice& slice) {
  std::vector<Entry> entries;
  entries.reserve(slice.count);
  for (size_t i = 0; i < slice.count; ++i) {
    const chr_log_entry& e = slice.entries[i];
    if (!entries.empty() && entries.back().meta.is_gap() && e.index <= entries.back().meta.index.value) continue;
    Bytes body = Payload(table, store, e);
    const auto bytes = static_cast<uint32_t>(body.size());
    entries.push_back(Entry{{LogIndex(e.index), Term(e.term), Offset(e.base_offset), e.offset_count, bytes,
                             static_cast<raft::EntryKind>(e.kind)},
                            e.max_timestamp,
                            std::move(body)});
    if (!entries.back().meta.is_gap()) continue;
    if (CHR_LOG_SPAN(e) > 0) {
      entries.back().meta.skipped = CHR_LOG_SPAN(e) - 1;
    } else {
      entries.back() = GapOf(entries.back());
    }
  }
  return entries;
}

chr_log_entry ToAbi(const Entry& entry, const chr_buf* body, bool store_has_gaps) {
  const raft::EntryMeta& meta = entry.meta;
  const uint32_t span = meta.is_gap() && store_has_gaps ? meta.skipped + 1 : 0;
  return {meta.index.value,
          meta.term.value,
          meta.base_offset.value,
          entry.max_timestamp,
          meta.offset_count,
          static_cast<uint32_t>(meta.kind),
          1,
          span,
          body};
}

}  // namespace chronik::log
