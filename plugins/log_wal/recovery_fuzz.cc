// SPDX-License-Identifier: Apache-2.0
// Goal: whatever lies in the store's directory, a start ends with a verdict, and a refused one changes nothing. What a
// start accepts can be read, and is the same after a power cut and after another restart. Method: the input is a list
// of journal files, segments and checkpoints; once as it is, once with checksums set right, so that mutations get
// behind them.
//   input := file*    file := kind:u8 group:u8 birth:u8 incarnation:u8 first:u8 chunks:u8 (size:u16 bytes)*
//   kind % 4: 0 journal file (named as its header says; every chunk begins at a multiple of 4096), 1 .rix, 2 .log,
//   3 checkpoint. At most 15 chunks count.
#include <algorithm>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/invariant.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/packed.h"
#include "plugins/log_wal/segment.h"
#include "plugins/log_wal/store_rig.h"

namespace chronik_log_wal {
namespace {

constexpr size_t kStateBytes = 100;
constexpr size_t kLocationBytes = 20;
constexpr size_t kChunksMax = 16;

template <class T>
T Load(const std::string& bytes, size_t at) {
  T value{};
  std::memcpy(&value, bytes.data() + at, sizeof value);
  return value;
}
// A number that the store counts on from; the very last ones it accepts leave it no room.
void LeaveRoom(std::string& bytes, size_t at) {
  const uint64_t number = Load<uint64_t>(bytes, at) & UINT32_MAX;
  std::memcpy(bytes.data() + at, &number, sizeof number);
}
template <class T>
void Store32(std::string& bytes, size_t at, T value) {
  static_assert(sizeof value == 4);
  std::memcpy(bytes.data() + at, &value, sizeof value);
}

// Sets the checksums of a frame's records right and cuts its body where a record is none.
class BodyMender {
 public:
  explicit BodyMender(std::string body) : body_(std::move(body)) {
    size_t good = 0;
    uint32_t good_crc = 0;
    while (at_ < body_.size() && MendRecord()) {
      ++count_;
      good = at_;
      good_crc = crc_;
    }
    body_.resize(good);
    crc_ = good_crc;
  }
  const std::string& body() const { return body_; }
  uint32_t meta_crc() const { return crc_; }
  uint32_t record_count() const { return count_; }
  bool has_reference() const { return has_reference_; }

 private:
  bool Skip(size_t bytes) {
    if (body_.size() - at_ < bytes) return false;
    at_ += bytes;
    return true;
  }
  void Cover() {
    crc_ = Crc32c(body_.data() + covered_, at_ - covered_, crc_);
    covered_ = at_;
  }
  // Its size and checksum stand right before it.
  bool MendPayload() {
    const auto size = Load<uint32_t>(body_, at_ - 8);
    if (body_.size() - at_ < size) return false;
    Store32(body_, at_ - 4, Crc32c(body_.data() + at_, size));
    Cover();
    at_ += size;
    covered_ = at_;
    return true;
  }
  bool MendRecord() {
    const size_t start = at_;
    if (!Skip(16)) return false;
    const auto type = Load<uint32_t>(body_, start);
    const auto flags = Load<uint32_t>(body_, start + 4);
    if (type < 1 || type > 8) return false;
    if ((flags & 2) != 0 || type == 3 || type == 6) {
      if (!Skip(kStateBytes)) return false;
      for (size_t number = 0; number < 3; ++number) LeaveRoom(body_, start + 16 + 8 * number);
    }
    if ((flags & 1) != 0 && !Skip(24)) return false;
    if (type == 2 && !Skip(24)) return false;
    if ((type == 4 || type == 5 || type == 7) && !Skip(8)) return false;
    if (type == 5 || type == 7) LeaveRoom(body_, at_ - 8);
    if (type == 4 && !MendPayload()) return false;
    if (type == 8 && !Skip(kLocationBytes)) return false;
    has_reference_ = has_reference_ || type == 8;
    if (type == 1 || type == 8) {
      if (!Skip(4)) return false;
      for (auto left = Load<uint32_t>(body_, at_ - 4); left > 0; --left) {
        if (!Skip(kEntryHeaderBytes) || (type == 1 && !MendPayload())) return false;
      }
    }
    Cover();
    return true;
  }

  std::string body_;
  size_t at_ = 0;
  size_t covered_ = 0;
  uint32_t crc_ = 0;
  uint32_t count_ = 0;
  bool has_reference_ = false;
};

std::string MendFrame(std::string frame, const FileHeader& file, uint64_t number, bool* has_reference) {
  frame.resize(std::max(frame.size(), kFrameHeaderBytes));
  const BodyMender mended(frame.substr(kFrameHeaderBytes));
  *has_reference = *has_reference || mended.has_reference();
  FrameHeader header;
  header.file_id = file.file_id;
  header.sequence = file.first_frame + number;
  header.durable_sequence = Load<uint64_t>(frame, 24);
  header.order = Load<uint64_t>(frame, 32);
  header.body_bytes = static_cast<uint32_t>(mended.body().size());
  header.meta_crc = mended.meta_crc();
  header.record_count = mended.record_count();
  EncodeFrameHeader(header, reinterpret_cast<uint8_t*>(frame.data()));
  return frame.substr(0, kFrameHeaderBytes) + mended.body();
}

// The files that an input stands for, by path below the store's directory.
class Directory {
 public:
  Directory(const uint8_t* data, size_t size, bool mend) : in_(data, size), mend_(mend) {
    while (in_.left() > 0) ReadFile();
    if (!mend_) return;
    for (auto& [path, content] : files_) {
      if (path.ends_with(".rix")) MendRows(GroupOf(path), content, files_[path.substr(0, path.size() - 3) + "log"]);
      if (path.ends_with("/checkpoint")) MendCheckpoint(content);
    }
  }
  const std::map<std::string, std::string>& files() const { return files_; }
  // The checksums in references and in packed segments are not set right.
  bool all_mended() const { return mend_ && !has_reference_ && !has_packed_; }
  // Rows that contradict each other have got valid checksums. A start believes those that it reads (FORMAT.md).
  bool has_forged_rows(uint64_t group) const { return forged_groups_.contains(group); }

 private:
  void ReadFile() {
    const auto kind = in_.Get<uint8_t>();
    const auto group = in_.Get<uint8_t>();
    const auto birth = in_.Get<uint8_t>();
    const auto incarnation = in_.Get<uint8_t>();
    const auto first = in_.Get<uint8_t>();
    std::vector<std::string> chunks(in_.Get<uint8_t>() % kChunksMax);
    for (std::string& chunk : chunks) {
      const size_t wanted = in_.Get<uint16_t>();
      const size_t present = std::min(wanted, in_.left());
      if (present > 0) chunk.assign(reinterpret_cast<const char*>(in_.Skip(present)), present);
    }
    if (kind % 4 == 0) return AddJournalFile(std::move(chunks));
    char directory[64];
    std::snprintf(directory, sizeof directory, "groups/%u-%016x", group, birth);
    std::string& content =
        files_[kind % 4 == 3 ? std::string(directory) + "/checkpoint"
                             : SegmentPath(directory, incarnation, first) + (kind % 4 == 1 ? ".rix" : ".log")];
    for (const std::string& chunk : chunks) content += chunk;
  }
  void AddJournalFile(std::vector<std::string> chunks) {
    if (chunks.empty()) return;
    chunks[0].resize(kFileHeaderBytes);
    FileHeader header;
    header.file_id = Load<uint64_t>(chunks[0], 8);
    if (mend_) LeaveRoom(chunks[0], 16);
    header.run = Load<uint64_t>(chunks[0], 16);
    header.lane = Load<uint32_t>(chunks[0], 24);
    header.sequence = Load<uint64_t>(chunks[0], 32);
    header.first_frame = Load<uint64_t>(chunks[0], 40);
    header.version = std::min(Load<uint32_t>(chunks[0], 4), kFormatVersion);
    if (mend_) chunks[0] = EncodeFileHeader(header);
    std::string content;
    for (size_t i = 0; i < chunks.size(); ++i) {
      content += mend_ && i > 0 ? MendFrame(chunks[i], header, i - 1, &has_reference_) : chunks[i];
      content.resize(AlignUp(content.size()));
    }
    files_["journal/" + JournalFileName(header)] = content;
  }
  static uint64_t GroupOf(const std::string& path) { return std::stoull(path.substr(path.find('/') + 1)); }
  void MendRows(uint64_t group, std::string& rows, const std::string& log) {
    if (rows.size() >= 8 && IsPacked(Load<uint64_t>(rows, 0))) {
      has_packed_ = true;
      return;
    }
    Row previous;
    for (size_t at = 0; at + kRowBytes <= rows.size(); at += kRowBytes) {
      const auto size = Load<uint32_t>(rows, at + kEntryHeaderBytes - 8);
      const auto position = Load<uint64_t>(rows, at + kEntryHeaderBytes);
      if (position <= log.size() && size <= log.size() - position)
        Store32(rows, at + kEntryHeaderBytes - 4, Crc32c(log.data() + position, size));
      Store32(rows, at + kRowBytes - 4, Crc32c(rows.data() + at, kRowBytes - 4));
      Row row;
      CHRONIK_CHECK(DecodeRow(reinterpret_cast<const uint8_t*>(rows.data() + at), &row));
      if (!row.meta.IsPossible() || (at == 0 ? position != 0 : !Follows(row, previous))) forged_groups_.insert(group);
      previous = row;
    }
  }
  static bool Follows(const Row& row, const Row& previous) {
    return row.position == previous.position + previous.meta.size &&
           row.meta.first_index() == previous.meta.index + 1 && row.meta.base_offset == previous.meta.next_offset() &&
           row.meta.term >= previous.meta.term;
  }
  static void MendCheckpoint(std::string& content) {
    content.resize(std::max<size_t>(content.size(), 8));
    Store32(content, 0, kFormatVersion);
    Store32(content, 4, Crc32c(content.data() + 8, content.size() - 8));
  }

  ByteReader in_;
  const bool mend_;
  bool has_reference_ = false;
  bool has_packed_ = false;
  std::set<uint64_t> forged_groups_;
  std::map<std::string, std::string> files_;
};

Options FuzzOptions() {
  Options options = SmallOptions();
  options.journal_file_bytes = 16 << 10;
  options.segment_bytes = 4 << 10;
  options.tail_bytes_max = 2 << 10;
  return options;
}

struct Found {
  chr_status status = CHR_OK;
  LogImage image;
  bool operator==(const Found&) const = default;
};

// A replaced suffix may show the term of damaged rows only until it is overwritten. So one start can refuse a damaged
// group that another opens, but then fails to read.
bool Agree(const Found& a, const Found& b) {
  const Found refused{CHR_E_CORRUPT, {}};
  return a == refused || b == refused ? a.status == b.status : a == b;
}

std::map<uint64_t, Found> ReadAll(StoreRig& rig, const Directory& directory, bool lacks_entries) {
  std::map<uint64_t, Found> out;
  for (const uint64_t id : rig.Groups()) {
    Found& found = out[id];
    const Failure opened = rig.Open(id, id % 2, false);  // many a group moves
    // A group whose terms are lost with a damaged index is refused alone, so that the others still run.
    CHRONIK_CHECK(opened.ok() || opened.message.find("where their term changes") != std::string::npos)
        << opened.message;
    found.status = opened.ok() ? rig.ReadImage(id, &found.image) : opened.status;
    // Payloads in segments are checked when they are read, and so is the version of a checkpoint.
    const bool refused = found.status == CHR_E_CORRUPT || found.status == CHR_E_UNSUPPORTED;
    CHRONIK_CHECK(found.status == CHR_OK || (refused && (!directory.all_mended() || lacks_entries)) ||
                  directory.has_forged_rows(id))
        << "group " << id << ": " << found.status << " " << rig.trouble();
  }
  CHRONIK_CHECK(rig.host().fatal_reports().empty()) << rig.host().fatal_reports().front();
  return out;
}

void Recover(const Directory& directory) {
  auto disk = std::make_shared<FaultyDisk>(1);
  for (const auto& [path, content] : directory.files()) disk->Put("/data/" + path, content);
  const auto before = disk->Snapshot();
  std::map<uint64_t, Found> first;
  bool lacks_entries = false;  // though every checksum holds
  {
    StoreRig rig(disk, FuzzOptions());
    const Failure started = rig.Start();
    if (!started.ok()) {
      CHRONIK_CHECK(started.status == CHR_E_CORRUPT || started.status == CHR_E_UNSUPPORTED) << started.message;
      CHRONIK_CHECK(disk->Snapshot() == before) << "a start that failed changed files";
      return;
    }
    lacks_entries = std::ranges::any_of(rig.host().warnings(), [](const std::string& warning) {
      return warning.ends_with("they fail when they are read");
    });
    first = ReadAll(rig, directory, lacks_entries);
    disk->Crash();
  }
  disk->Reboot();
  for (int restart = 0; restart < 2; ++restart) {
    StoreRig rig(disk, FuzzOptions());
    const Failure started = rig.Start();
    CHRONIK_CHECK(started.ok()) << started.message;
    const auto again = ReadAll(rig, directory, lacks_entries);
    CHRONIK_CHECK(again.size() == first.size()) << again.size() << " groups instead of " << first.size();
    for (const auto& [id, found] : again) {
      CHRONIK_CHECK(Agree(found, first[id])) << "group " << id << ": " << Difference(found.image, first[id].image);
    }
  }
}

}  // namespace
}  // namespace chronik_log_wal

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  for (const bool mend : {false, true}) {
    const chronik_log_wal::Directory directory(data, size, mend);
    chronik_log_wal::Recover(directory);
  }
  return 0;
}
