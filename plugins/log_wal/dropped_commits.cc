// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/dropped_commits.h"

#include <algorithm>
#include <cerrno>
#include <mutex>

#include "plugins/log_wal/bytes.h"
#include "plugins/log_wal/replace_file.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kNoteBytes = 24;
constexpr uint64_t kCrcBytes = 4;
constexpr uint64_t kFileBytesMax = 64ULL << 20;

}  // namespace

std::optional<DroppedCommits::LastEntry> DroppedCommits::LossOf(const Record& record, const chr_hard_state& kept) {
  const bool votes =
      record.hard_state && (record.hard_state->term != kept.term || record.hard_state->vote != kept.vote);
  if (votes || record.type == RecordType::kReset) return kUnknown;
  if (record.entries.empty()) return std::nullopt;
  return LastEntry{record.entries.back().meta.term, record.entries.back().meta.index};
}

std::string DroppedCommits::Encode(const Rows& rows) {
  ByteWriter out;
  for (const auto& [group, last] : rows) {
    out.Put(group);
    out.Put(last.term);
    out.Put(last.index);
  }
  out.Put(Crc32c(out.out().data(), out.out().size()));
  return std::move(out.out());
}

std::optional<DroppedCommits::Rows> DroppedCommits::Decode(File& file) {
  uint64_t size = 0;
  if (file.Size(&size) != 0 || size % kNoteBytes != kCrcBytes || size > kFileBytesMax) return std::nullopt;
  std::vector<uint8_t> bytes(size);
  if (file.ReadAt(0, bytes.data(), size) != 0) return std::nullopt;
  ByteReader in(bytes.data(), size);
  Rows rows;
  for (uint64_t i = 0; i < size / kNoteBytes; ++i) {
    LastEntry& last = rows[in.Get<uint64_t>()];
    last.term = in.Get<uint64_t>();
    last.index = in.Get<uint64_t>();
  }
  return in.Get<uint32_t>() == Crc32c(bytes.data(), size - kCrcBytes) ? std::optional(rows) : std::nullopt;
}

void DroppedCommits::Load(const std::vector<uint64_t>& groups) {
  FilePtr file;
  const int error = fs_.Open(path(), false, &file);
  if (error == ENOENT) return;
  const std::optional<Rows> found = error == 0 ? Decode(*file) : std::nullopt;
  const std::scoped_lock lock(mutex_);
  for (const uint64_t group : groups) {
    if (!found || found->contains(group)) rows_[group] = found ? found->at(group) : kUnknown;
  }
  changed_ = rows_ != found;
}

void DroppedCommits::Add(uint64_t group, LastEntry last) {
  const std::scoped_lock lock(mutex_);
  rows_[group] = std::max(rows_[group], last);
  changed_ = true;
}

std::optional<DroppedCommits::LastEntry> DroppedCommits::Find(uint64_t group) const {
  const std::scoped_lock lock(mutex_);
  const auto row = rows_.find(group);
  return row == rows_.end() ? std::nullopt : std::optional(row->second);
}

bool DroppedCommits::Forget(uint64_t group) {
  const std::scoped_lock lock(mutex_);
  return rows_.erase(group) != 0 && !std::exchange(changed_, true);
}

int DroppedCommits::Save() {
  const std::scoped_lock save_lock(save_mutex_);
  Rows rows;
  {
    const std::scoped_lock lock(mutex_);
    if (!std::exchange(changed_, false)) return 0;
    rows = rows_;
  }
  if (!rows.empty()) return ReplaceFile(fs_, directory_, path(), Encode(rows));
  const int error = fs_.Remove(path());
  return error != 0 ? error : fs_.SyncDirectory(directory_);
}

}  // namespace chronik_log_wal
