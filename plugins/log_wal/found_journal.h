// SPDX-License-Identifier: Apache-2.0
// A journal file that an earlier run left: finds its frames, and tells a torn end from damage. It writes nothing.
#pragma once

#include <cstdint>
#include <format>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "plugins/log_wal/journal_file.h"
#include "plugins/log_wal/salvaged_file.h"
#include "plugins/log_wal/store.h"
#include "plugins/log_wal/torn_write.h"

namespace chronik_log_wal {

// The two reasons for which a start is refused.
Failure Io(const std::string& what, int error);
Failure Corrupt(const std::string& what);

class FoundJournal {
 public:
  struct Frame {
    uint64_t position = 0;
    FrameHeader header;
    bool is_salvaged = false;  // its bytes fail a checksum as they are stored
    uint64_t end() const { return AlignUp(position + kFrameHeaderBytes + header.body_bytes); }
  };
  // A commit behind the last frame that counts, which no torn write explains.
  struct Dropped {
    bool is_unreadable = false;
    std::vector<Record> records;  // empty if there is no such commit
    std::string warning;          // unless ReadFrames has given one
  };
  using Visitor = std::function<Failure(const Frame&, const std::vector<Record>&)>;
  // Gets the records of a frame that may not have been synced, and judges what they refer to.
  using PayloadCheck = std::function<Failure(const std::vector<Record>&, WriteState*)>;

  // Reads the header.
  Failure Open(FileSystem& fs, const std::string& directory, const std::string& name);
  // Visits the frames that count. Other files prove that those up to the sequence `durable` had reached the disk.
  Failure ReadFrames(uint64_t durable, const PayloadCheck& check, const Visitor& visit);
  // After ReadFrames.
  Failure ReadDropped(Dropped* dropped);
  // Likewise. A process that is killed leaves at most its last write unfinished, and writes payloads before their
  // frame.
  bool EndsLikeAfterAKill() const;
  // `bytes` gets the frame with its header and padding.
  Failure ReadAgain(const Frame& frame, Buffer* bytes, std::vector<Record>* records);
  bool HasBadBlock(const Frame& frame) const {
    return reader_->HasBadBlock(frame.position, frame.end() - frame.position);
  }
  uint64_t last_frame() const { return file.header.first_frame + frames.size() - 1; }
  std::string Place(uint64_t position) const { return std::format("{} at {}", file.path, position); }

  JournalFile file;
  std::vector<Frame> frames;
  uint64_t end = 0;                 // position after the last frame that counts
  bool ends_in_frame = false;       // the file ends before its last frame does
  bool lacks_synced_frame = false;  // a later frame says that the frame at `end` was synced
  bool ends_before_frame = false;   // the frame at `end` is sound, but refers to payloads that are not
  std::vector<std::string> warnings;

 private:
  Failure ReadFrame(uint64_t durable, std::optional<Frame>* frame, std::vector<Record>* records);
  Failure SalvageFrame(uint64_t durable, Buffer& body, std::optional<Frame>* frame, std::vector<Record>* records);
  Failure CheckPayloads(const std::vector<Record>& records, const PayloadCheck& check);
  void Drop(WriteState state);
  Failure FindOutIfSynced(bool* was_synced);

  WriteState ending_ = WriteState::kSound;  // of the frame at `end`
  std::optional<uint64_t> proven_;  // the file itself proves its frames durable up to this one; empty until needed
  std::optional<Frame> newest_;     // of the frames that the same search has seen
  uint64_t newest_trailer_ = 0;     // likewise, by the sequence in their trailers
  std::unique_ptr<SalvagedFile> reader_;
};

}  // namespace chronik_log_wal
