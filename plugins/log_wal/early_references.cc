// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/early_references.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <span>
#include <utility>

#include "plugins/log_wal/flipped_bit.h"
#include "plugins/log_wal/found_journal.h"
#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/salvaged_file.h"

namespace chronik_log_wal {

Failure EarlyReferences::Check(const std::vector<Record>& records, WriteState* state) {
  *state = WriteState::kSound;
  if (CHRONIK_MUTANT(early_reference_is_believed)) return {};
  std::vector<Range> readable;
  std::set<uint64_t> damaged;
  for (const Record& record : records) {
    if (!record.location.early) continue;
    Finding finding;
    if (const int error = Inspect(record, &readable, &finding)) return Io("reading " + PathOf(record), error);
    if (finding.needs_repair) damaged.insert(record.group);
    *state = std::max(*state, finding.state);
  }
  if (*state != WriteState::kSound) return {};
  kept_.insert(kept_.end(), readable.begin(), readable.end());
  damaged_groups_.merge(damaged);
  return {};
}

// The file's name and its bytes before the reference were durable already. If they are gone, the segment was replaced
// after the commit had completed, or is damaged; the replay finds out which.
int EarlyReferences::Inspect(const Record& record, std::vector<Range>* readable, Finding* finding) {
  const std::string path = PathOf(record);
  FilePtr opened;
  if (const int error = store_.fs().Open(path, false, &opened)) return error == ENOENT ? 0 : error;
  SalvagedFile file(std::move(opened));
  uint64_t size = 0;
  if (const int error = file.Size(&size)) return error;
  uint64_t position = record.location.position;
  if (size < position) return 0;
  for (const Entry& entry : record.entries) {
    if (entry.meta.size > size - position) {
      finding->state = std::max(finding->state, WriteState::kTorn);
      return 0;
    }
    Buffer payload = Buffer::Allocate(entry.meta.size);
    if (const int error = file.ReadAt(position, payload.writable(), payload.size())) return error;
    if (file.HasBadBlock(position, payload.size())) {
      finding->needs_repair = true;
    } else if (const uint32_t crc = Crc32c(payload.data(), payload.size()); crc != entry.meta.crc) {
      const std::optional<Bit> bit = FindFlippedBit(payload.size(), crc, entry.meta.crc);
      const std::span bytes(payload.data(), payload.size());
      if (bit && !TearExplains(bytes, position, bit->byte)) {
        finding->needs_repair = true;
      } else {
        finding->state = std::max(finding->state, JudgePayload(bytes, position));
      }
    }
    if (!file.HasBadBlock(position, payload.size())) readable->push_back({path, position, payload.size()});
    position += payload.size();
  }
  return 0;
}

Failure EarlyReferences::MakeDurable() {
  if (CHRONIK_MUTANT(recovered_tail_not_synced)) return {};
  for (auto range = kept_.begin(); range != kept_.end();) {
    const std::string& path = range->path;
    FilePtr file;
    int error = store_.fs().Open(path, false, &file);
    for (; error == 0 && range != kept_.end() && range->path == path; ++range) {
      Buffer bytes = Buffer::Allocate(range->size);
      error = file->ReadAt(range->position, bytes.writable(), bytes.size());
      if (error == 0) error = file->WriteAt(range->position, bytes.data(), bytes.size());
    }
    if (error == 0) error = file->SyncData();
    if (error != 0) return Io("writing " + path + " again", error);
  }
  return {};
}

std::string EarlyReferences::PathOf(const Record& record) const {
  const PayloadLocation& location = record.location;
  const std::string directory = store_.group_directory(record.group, location.birth);
  return SegmentPath(directory, location.incarnation, location.segment, location.generation) + ".log";
}

}  // namespace chronik_log_wal
