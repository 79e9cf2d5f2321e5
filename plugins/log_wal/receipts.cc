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

Receipts::Found Receipts::Read() const {
  FilePtr file;
  uint64_t size = 0;
  if (fs_.Open(path(), false, &file) != 0 || file->Size(&size) != 0) return {};
  std::vector<uint8_t> bytes(std::min<uint64_t>(size, (1 + kLanesMax) * kSlotBytes));
  if (file->ReadAt(0, bytes.data(), bytes.size()) != 0) return {};
  Found found;
  for (size_t at = 0; at + kSlotBytes <= bytes.size(); at += kSlotBytes) {
    ByteReader slot(&bytes[at], kSlotBytes);
    const auto key = slot.Get<uint64_t>();
    const auto value = slot.Get<uint64_t>();
    if (key == 0) continue;
    if (slot.Get<uint32_t>() != Crc32c(&bytes[at], kCheckedBytes)) {
      found.complete_run = 0;
    } else if (at > 0) {
      found.sequences[key] = value;
    } else if (key == fs_.CacheId()) {
      found.complete_run = value;
    }
  }
  return found;
}

void Receipts::Open(uint64_t complete_run) {
  if (fs_.Open(path(), true, &file_) != 0) file_.reset();
  SetSlot(0, fs_.CacheId(), complete_run);
}

void Receipts::Write(uint32_t lane, uint64_t file_id, uint64_t sequence) { SetSlot(1 + lane, file_id, sequence); }

void Receipts::Revoke() { SetSlot(0, 0, 0); }

// A failure is not fatal, since a full disk with copy-on-write causes one too. The stamp stays cleared until all slots
// are known to be in the file again; otherwise every crash of this run would count as a power cut.
void Receipts::Sync() {
  for (size_t slot = 1; sync_has_failed_ && slot < slots_.size(); ++slot) WriteAgain(slot);
  const bool failed = file_ && file_->SyncData() != 0;
  if (failed) WriteSlot(0, 0, 0);
  if (std::exchange(sync_has_failed_, failed) && !failed) WriteAgain(0);
  name_is_synced_ = name_is_synced_ || fs_.SyncDirectory(directory_) == 0;
  syncs_.store(false);
}

void Receipts::SetSlot(size_t slot, uint64_t key, uint64_t value) {
  const std::scoped_lock lock(slots_[slot].mutex);
  slots_[slot].key = key;
  slots_[slot].value = value;
  WriteSlot(slot, key, value);
}

void Receipts::WriteAgain(size_t slot) {
  const std::scoped_lock lock(slots_[slot].mutex);
  if (slots_[slot].key != 0) WriteSlot(slot, slots_[slot].key, slots_[slot].value);
}

// A file that lacks a receipt must not pass for complete.
void Receipts::WriteSlot(size_t slot, uint64_t key, uint64_t value) {
  if (!file_) return;
  ByteWriter bytes;
  bytes.Put(key);
  bytes.Put(value);
  bytes.Put(Crc32c(bytes.out().data(), kCheckedBytes));
  bytes.out().resize(kSlotBytes, '\0');
  if (file_->WriteAt(slot * kSlotBytes, bytes.out().data(), kSlotBytes) != 0) (void)fs_.Remove(path());
}

}  // namespace chronik_log_wal
