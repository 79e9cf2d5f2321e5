// SPDX-License-Identifier: Apache-2.0
#include "kernel/log/slice.h"

#include <cstring>

#include "kernel/base/file_bytes.h"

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
    Bytes body = Payload(table, store, e);
    const auto bytes = static_cast<uint32_t>(body.size());
    entries.push_back(Entry{{LogIndex(e.index), Term(e.term), Offset(e.base_offset), e.offset_count, bytes,
                             static_cast<raft::EntryKind>(e.kind)},
                            e.max_timestamp,
                            std::move(body)});
  }
  return entries;
}

}  // namespace chronik::log
