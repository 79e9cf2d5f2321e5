// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/found_journal.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <format>
#include <span>
#include <utility>

#include "plugins/log_wal/flipped_bit.h"
#include "plugins/log_wal/frame_salvage.h"
#include "plugins/log_wal/mutation.h"

namespace chronik_log_wal {

Failure Io(const std::string& what, int error) {
  return {error == ENOSPC ? CHR_E_NO_SPACE : CHR_E_IO, what + ": " + std::strerror(error), error};
}

// The advice is short, because chr_error cuts a message off at 231 bytes.
Failure Corrupt(const std::string& what) {
  return {CHR_E_CORRUPT, what + "; nothing was changed. See Corrupt data in docs/recovery.md", 0};
}

Failure FoundJournal::Open(FileSystem& fs, const std::string& directory, const std::string& name) {
  const std::string& path = file.path = directory + "/" + name;
  if (const int error = fs.Open(path, false, &file.file)) return Io(path, error);
  if (const int error = file.file->Size(&file.size)) return Io(path, error);
  reader_ = std::make_unique<SalvagedFile>(file.file);
  // A file gets its name once its header is on disk, so a header that does not hold has been damaged since.
  if (file.size < kFileHeaderBytes) return Corrupt(path + " is cut short");
  std::vector<uint8_t> block(kFileHeaderBytes);
  if (const int error = reader_->ReadAt(0, block.data(), block.size())) return Io(path, error);
  if (reader_->HasBadBlock(0, block.size())) return Io(path, EIO);
  if (CorrectFlippedBit({block.data(), kFileHeaderUsedBytes}))
    warnings.push_back(path + ": corrected a flipped bit in its header");
  uint32_t version = 0;
  switch (DecodeFileHeader(block.data(), &file.header, &version)) {
    case HeaderState::kValid: break;
    case HeaderState::kDamaged: return Corrupt(path + ": its header is damaged");
    case HeaderState::kNewer:
      return {CHR_E_UNSUPPORTED,
              std::format("{} has format version {}, this build reads up to {}; start the newer build", path, version,
                          kFormatVersion),
              0};
  }
  const FileHeader& header = file.header;
  if (JournalFileName(header) != name) return Corrupt(path + ": its header is another file's");
  if (header.run > kCountMax || header.lane >= kLanesMax || header.first_frame == 0 || header.first_frame > kCountMax)
    return Corrupt(path + ": no store counts up to its run, lane or first frame");
  return {};
}

Failure FoundJournal::ReadFrames(uint64_t durable, const PayloadCheck& check, const Visitor& visit) {
  for (end = kFileHeaderBytes; end < file.size; end = frames.back().end()) {
    std::optional<Frame> frame;
    std::vector<Record> records;
    if (Failure f = ReadFrame(durable, &frame, &records); !f.ok()) return f;
    if (!frame) break;
    if (frame->header.sequence > durable) {
      if (Failure f = CheckPayloads(records, check); !f.ok()) return f;
      if (ends_before_frame) break;
    }
    if (Failure f = visit(*frame, records); !f.ok()) return f;
    frames.push_back(*frame);
  }
  ends_in_frame |= file.size < end;
  end = std::min(end, file.size);
  Failure searched = FindOutIfSynced(&lacks_synced_frame);
  file.has_bad_block = reader_->HasBadBlock(0, file.size);
  return searched;
}

// Reads the frame at `end`, if there is one that counts.
Failure FoundJournal::ReadFrame(uint64_t durable, std::optional<Frame>* frame, std::vector<Record>* records) {
  const uint64_t left = file.size - end;
  std::array<uint8_t, kSectorBytes> sector{};
  if (const int error = reader_->ReadAt(end, sector.data(), std::min<uint64_t>(sector.size(), left)))
    return Io(file.path, error);
  const std::span head = std::span(sector).first<kFrameHeaderBytes>();
  if (reader_->HasBadBlock(end, head.size())) return Io(Place(end), EIO);  // it may hold a commit
  if (left < kFrameHeaderBytes) {
    ends_in_frame = head[0] != 0;
    return {};
  }
  const bool corrected = !CHRONIK_MUTANT(damage_cut_like_a_torn_tail) && CorrectFlippedBit(head);
  const auto header = DecodeFrameHeader(head.data(), file.header.file_id);
  if (!header || header->sequence != last_frame() + 1) {
    ending_ = JudgeHeader(file.header, sector);
    return {};
  }
  if (corrected) warnings.push_back(Place(end) + ": corrected a flipped bit in the header of a commit");
  ends_in_frame = header->body_bytes > left - kFrameHeaderBytes;
  if (ends_in_frame) return {};
  Buffer body = Buffer::Allocate(header->body_bytes);
  if (const int error = reader_->ReadAt(end + kFrameHeaderBytes, body.writable(), body.size()))
    return Io(file.path, error);
  const bool is_sound = DecodeFrameBody(*header, body, records);
  *frame = Frame{end, *header, corrected || !is_sound};
  return is_sound ? Failure{} : SalvageFrame(durable, body, frame, records);
}

// A commit that may have been acknowledged is kept, since a replica without it could elect a leader that lacks it too.
// One that may be torn is kept only if it was synced: otherwise no other replica need have it to repair it from.
Failure FoundJournal::SalvageFrame(uint64_t durable, Buffer& body, std::optional<Frame>* frame,
                                   std::vector<Record>* records) {
  const Frame damaged = std::exchange(*frame, std::nullopt).value_or(Frame{});
  std::optional<Salvage> salvage = SalvageFrameBody(damaged.header, body);
  if (!salvage && HasBadBlock(damaged)) return Io(Place(end), EIO);
  const bool may_be_torn = salvage && salvage->may_be_torn;
  if (may_be_torn && !HasBadBlock(damaged) && damaged.header.sequence > durable) {
    bool was_synced = false;
    if (Failure f = FindOutIfSynced(&was_synced); !f.ok()) return f;
    if (!was_synced) salvage.reset();
  }
  if (!salvage || CHRONIK_MUTANT(damage_cut_like_a_torn_tail)) {
    Drop(JudgeBody(file.header, damaged.header, body));
    return {};
  }
  if (salvage->corrected_bits > 0) warnings.push_back(Place(end) + ": corrected a flipped bit in a commit");
  if (salvage->damaged_payloads > 0)
    warnings.push_back(Place(end) + ": a commit has damaged entries or checkpoints, which fail when they are read");
  *frame = damaged;
  *records = std::move(salvage->records);
  return {};
}

Failure FoundJournal::CheckPayloads(const std::vector<Record>& records, const PayloadCheck& check) {
  if (std::ranges::none_of(records, [](const Record& record) { return record.location.early; })) return {};
  bool was_synced = false;
  if (Failure f = FindOutIfSynced(&was_synced); !f.ok() || was_synced) return f;
  WriteState state = WriteState::kSound;
  if (Failure f = check(records, &state); !f.ok()) return f;
  ends_before_frame = state != WriteState::kSound;
  if (ends_before_frame) Drop(state);
  return {};
}

void FoundJournal::Drop(WriteState state) {
  ending_ = state;
  warnings.push_back(Place(end) + ": dropping the last commit, which is " +
                     (state == WriteState::kTorn ? "incomplete" : "damaged"));
}

// A frame tells up to where the journal was synced when it was written. If that covers the frame at `end`, damage to it
// is no torn write. One search serves all later frames too.
Failure FoundJournal::FindOutIfSynced(bool* was_synced) {
  if (!proven_) {
    uint64_t proven = 0;
    Buffer block = Buffer::Allocate(256 * kFrameAlign);
    for (uint64_t from = end; from < file.size; from += block.size()) {
      const uint64_t bytes = std::min<uint64_t>(block.size(), file.size - from);
      if (const int error = reader_->ReadAt(from, block.writable(), bytes)) return Io(file.path, error);
      for (uint64_t at = 0; at + kFrameHeaderBytes <= bytes; at += kFrameAlign) {
        if (at + kFrameAlign <= bytes) {
          const uint8_t* const trailer = block.data() + at + kFrameAlign - kFrameTrailerBytes;
          newest_trailer_ = std::max(newest_trailer_, DecodeFrameTrailer(trailer, file.header.file_id));
        }
        const auto header = DecodeFrameHeader(block.data() + at, file.header.file_id);
        if (!header || header->durable_sequence >= header->sequence) continue;
        proven = std::max(proven, header->durable_sequence);
        if (!newest_ || header->sequence > newest_->header.sequence) newest_ = Frame{from + at, *header};
      }
    }
    proven_ = proven;
  }
  *was_synced = *proven_ > last_frame();
  return {};
}

bool FoundJournal::EndsLikeAfterAKill() const {
  const uint64_t newest = std::max(newest_trailer_, newest_ ? newest_->header.sequence : 0);
  return ending_ != WriteState::kDamaged && !ends_before_frame && newest <= last_frame() + 1;
}

// A sync covers all earlier frames, so none has completed by a sync if the first of the dropped ones is torn. A lane
// waits for the sync of each frame that is not deferred. So of the dropped frames, only the newest can be one.
Failure FoundJournal::ReadDropped(Dropped* dropped) {
  if (ending_ != WriteState::kDamaged) return {};
  const bool has_frame = newest_ && newest_->header.sequence > last_frame();
  const uint64_t behind = has_frame ? newest_->end() : end;
  if (behind + kFrameHeaderBytes <= file.size) {
    std::array<uint8_t, kFrameHeaderBytes> head{};
    if (const int error = reader_->ReadAt(behind, head.data(), head.size())) return Io(file.path, error);
    dropped->is_unreadable = IsDamagedFrameHeader(head.data(), file.header.file_id);
  }
  dropped->is_unreadable |= newest_trailer_ > (has_frame ? newest_->header.sequence : last_frame());
  if (dropped->is_unreadable) dropped->warning = Place(behind) + ": dropping the last commit, whose header is lost";
  if (dropped->is_unreadable || !has_frame || newest_->header.is_deferred) return {};
  const uint64_t position = newest_->position + kFrameHeaderBytes;
  std::optional<Salvage> salvage;
  if (newest_->header.body_bytes <= file.size - position) {
    Buffer body = Buffer::Allocate(newest_->header.body_bytes);
    if (const int error = reader_->ReadAt(position, body.writable(), body.size())) return Io(file.path, error);
    salvage = SalvageFrameBody(newest_->header, body);
  }
  dropped->is_unreadable = !salvage;
  if (salvage) dropped->records = std::move(salvage->records);
  return {};
}

Failure FoundJournal::ReadAgain(const Frame& frame, Buffer* bytes, std::vector<Record>* records) {
  *bytes = Buffer::Allocate(std::min(frame.end(), end) - frame.position);
  if (const int error = reader_->ReadAt(frame.position, bytes->writable(), bytes->size())) return Io(file.path, error);
  if (frame.is_salvaged) (void)CorrectFlippedBit({bytes->writable(), kFrameHeaderBytes});
  Buffer body = bytes->Slice(kFrameHeaderBytes, frame.header.body_bytes);
  if (DecodeFrameHeader(bytes->data(), file.header.file_id)) {
    if (!frame.is_salvaged && DecodeFrameBody(frame.header, body, records)) return {};
    if (std::optional<Salvage> salvage = frame.is_salvaged ? SalvageFrameBody(frame.header, body) : std::nullopt) {
      *records = std::move(salvage->records);
      return {};
    }
  }
  return Io(Place(frame.position) + " reads differently every time", EIO);
}

}  // namespace chronik_log_wal
