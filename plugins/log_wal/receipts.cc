// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/receipts.h"

#include <algorithm>
#include <vector>

#include "plugins/log_wal/bytes.h"
#include "plugins/log_wal/lane_table.h"

namespace chronik_log_wal {
namespace {

constexpr size_t kSlotBytes = 32;  // divides a sector
constexpr size_t kCheckedBytes = 16;

}  // namespace

Receipts::Sequences Receipts::Read() const {
  FilePtr file;
  uint64_t size = 0;
  if (fs_.Open(path_, false, &file) != 0 || file->Size(&size) != 0) return {};
  std::vector<uint8_t> bytes(std::min<uint64_t>(size, kLanesMax * kSlotBytes));
  if (file->ReadAt(0, bytes.data(), bytes.size()) != 0) return {};
  Sequences sequences;
  for (size_t at = 0; at + kSlotBytes <= bytes.size(); at += kSlotBytes) {
    ByteReader slot(&bytes[at], kSlotBytes);
    const auto file_id = slot.Get<uint64_t>();
    const auto sequence = slot.Get<uint64_t>();
    if (slot.Get<uint32_t>() == Crc32c(&bytes[at], kCheckedBytes)) sequences[file_id] = sequence;
  }
  return sequences;
}

void Receipts::Open() {
  if (fs_.Open(path_, true, &file_) != 0) file_.reset();
}

void Receipts::Write(uint32_t lane, uint64_t file_id, uint64_t sequence) {
  if (!file_) return;
  ByteWriter slot;
  slot.Put(file_id);
  slot.Put(sequence);
  slot.Put(Crc32c(slot.out().data(), kCheckedBytes));
  slot.out().resize(kSlotBytes, '\0');
  (void)file_->WriteAt(lane * kSlotBytes, slot.out().data(), kSlotBytes);
}

}  // namespace chronik_log_wal
