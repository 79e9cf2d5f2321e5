// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/backup.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <iterator>

#include "kernel/archive/key_text.h"
#include "kernel/base/crc32c.h"

namespace chronik::archive {
namespace {

constexpr uint32_t kBackupMagic = 0x42414843;  // "CHAB"
constexpr uint8_t kBackupFormat = 1;

}  // namespace

void Backup::Prepend(const Backup& earlier) {
  const auto precedes = [this](const Chunk& chunk) {
    return chunks.empty() || (chunk.first < chunks.front().first && chunk.last <= chunks.front().last);
  };
  const auto end = std::ranges::find_if_not(earlier.chunks, precedes);
  chunks.insert(chunks.begin(), earlier.chunks.begin(), end);
  if (!chunks.empty()) start = std::min(start, std::max(earlier.start, chunks.front().base_offset));
}

// The change may delete records of the very chunk that it appends.
Backup BackupFor(const Manifest& manifest, const Change& change) {
  Backup backup{manifest.start, {}};
  if (change.start <= manifest.start) return backup;
  const auto loses_records = [&change](const Chunk& chunk) { return chunk.base_offset < change.start; };
  std::ranges::copy_if(manifest.chunks, std::back_inserter(backup.chunks), loses_records);
  if (change.chunk && change.chunk->first > manifest.end.index && loses_records(*change.chunk))
    backup.chunks.push_back(*change.chunk);
  return backup;
}

Bytes EncodeBackup(const Backup& backup) {
  WireWriter out;
  out.Put(kBackupMagic);
  out.Put(kBackupFormat);
  out.PutVarint(static_cast<uint64_t>(backup.start.value));
  for (const Chunk& chunk : backup.chunks) PutChunk(out, chunk);
  out.Put(Crc32c(out.bytes()));
  return Bytes::Copy(out.bytes());
}

Result<Backup> DecodeBackup(ByteView bytes) {
  const Error damaged{ErrorCode::kCorrupt, "the list of deleted chunks is damaged"};
  if (bytes.size() < sizeof(uint32_t)) return damaged;
  const ByteView body = bytes.first(bytes.size() - sizeof(uint32_t));
  WireReader in(body);
  if (Crc32c(body) != LoadLittle<uint32_t>(bytes.data() + body.size()) || in.Take<uint32_t>() != kBackupMagic ||
      in.Take<uint8_t>() != kBackupFormat)
    return damaged;
  Backup backup{TakeOffset(in), {}};
  while (in.ok() && in.left() > 0) backup.chunks.push_back(TakeChunk(in));
  if (!in.done() || !std::ranges::is_sorted(backup.chunks, {}, &Chunk::last)) return damaged;
  return backup;
}

std::string BackupPrefix(std::string_view cluster_id, GroupId group) {
  return PartitionPrefix(cluster_id, group) + "backup-";
}

std::string BackupKey(std::string_view cluster_id, GroupId group, Term term, uint64_t manifest_version,
                      const Backup& backup, WallTime now) {
  return std::format("{}{}-{}-{}-{}-{}", BackupPrefix(cluster_id, group), Padded(term.value), Padded(manifest_version),
                     backup.chunks.front().first.value, backup.chunks.back().last.value,
                     now.time_since_epoch().count());
}

std::optional<ParsedBackupKey> ParseBackupKey(std::string_view cluster_id, std::string_view key) {
  GroupId group;
  if (!Consume(key, cluster_id) || !Consume(key, "/partitions/") || !ConsumeNumber(key, group.value) ||
      !Consume(key, "/backup"))
    return std::nullopt;
  std::array<uint64_t, 5> numbers{};
  for (uint64_t& number : numbers) {
    if (!Consume(key, "-") || !ConsumeNumber(key, number)) return std::nullopt;
  }
  const auto [term, version, first, last, time] = numbers;
  if (!key.empty() || last < first) return std::nullopt;
  return ParsedBackupKey{group, LogIndex(first), LogIndex(last),
                         WallTime(std::chrono::milliseconds(static_cast<int64_t>(time)))};
}

void BackupListing::Add(const std::string& key) {
  const std::optional<ParsedBackupKey> backup = ParseBackupKey(cluster_id_, key);
  if (!backup) return;
  if (backup->deleted_at <= expired_until_) return expired_.push_back(key);
  current_.push_back(key);
  LogIndex first = backup->first;
  LogIndex last = backup->last;
  for (auto next = spared_.upper_bound(last); next != spared_.begin() && std::prev(next)->second >= first;) {
    const auto overlapped = spared_.extract(std::prev(next));
    first = std::min(first, overlapped.key());
    last = std::max(last, overlapped.mapped());
  }
  spared_[first] = last;
}

bool BackupListing::Spares(const std::string& key) const {
  const std::optional<ParsedKey> chunk = spared_.empty() ? std::nullopt : ParseKey(key);
  if (!chunk || chunk->kind != ParsedKey::Kind::kChunk) return false;
  const auto next = spared_.upper_bound(LogIndex(chunk->number));
  return next != spared_.begin() && chunk->number <= std::prev(next)->second.value;
}

}  // namespace chronik::archive
