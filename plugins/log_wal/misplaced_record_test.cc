// SPDX-License-Identifier: Apache-2.0
// Goal: a start refuses a journal that replays only as long as none of its files is dropped, and accepts what lanes
// write while a group moves. Method: journal files are built from tables of records, with right checksums.
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "plugins/log_wal/format.h"
#include "plugins/log_wal/store_rig.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kGroup = 1;
constexpr uint64_t kBirth = 5;  // also the group's first residence

Record Of(RecordType type) {
  Record record;
  record.type = type;
  record.group = kGroup;
  return record;
}

Record State(uint32_t lane, uint64_t residence) {
  Record record = Of(RecordType::kState);
  record.state.birth = kBirth;
  record.state.incarnation = kBirth;
  record.state.residence = residence;
  record.state.lane = lane;
  return record;
}

Record Vote() {
  Record record = Of(RecordType::kAppend);
  record.hard_state = chr_hard_state{1, 1, 0};
  return record;
}

Record Create(uint32_t lane, uint64_t residence = kBirth) {
  Record record = Vote();
  record.creates = true;
  record.state = State(lane, residence).state;
  return record;
}

Record Leave() {
  Record record = Of(RecordType::kLeave);
  record.residence = kBirth;
  return record;
}

Record Destroy() {
  Record record = Of(RecordType::kDestroy);
  record.birth = kBirth;
  return record;
}

// A frame with one record.
struct Frame {
  uint32_t lane;
  uint64_t file;  // its sequence in the lane
  Record record;
};

// `frames` are in the order of their replay.
std::shared_ptr<FaultyDisk> DiskWith(const std::vector<Frame>& frames) {
  std::map<uint32_t, uint64_t> last_frame;                      // by lane
  std::map<std::pair<uint32_t, uint64_t>, FileHeader> headers;  // by lane and sequence
  std::map<std::string, std::string> contents;                  // by name
  uint64_t order = 0;
  for (const auto& [lane, file, record] : frames) {
    const uint64_t sequence = ++last_frame[lane];
    const FileHeader& header =
        headers.try_emplace({lane, file}, FileHeader{++order, 1, lane, file, sequence}).first->second;
    std::string& content = contents.try_emplace(JournalFileName(header), EncodeFileHeader(header)).first->second;
    FrameBuilder builder;
    builder.Add(record);
    for (const iovec& part : builder.Finish({header.file_id, sequence, sequence - 1, order}))
      content.append(static_cast<const char*>(part.iov_base), part.iov_len);
  }
  auto disk = std::make_shared<FaultyDisk>(1);
  for (const auto& [name, content] : contents)
    disk->Put("/data/journal/" + name, content + std::string(kFrameAlign, 0));
  return disk;
}

TEST(MisplacedRecordTest, ARecordThatDependsOnAnotherFileIsCorruption) {
  const std::string no_state = "changes in a file that does not have its state";
  const std::string other_lane = "is recorded for lane 0";
  struct Case {
    std::string name;
    std::vector<Frame> frames;  // after the group's creation in the first file of lane 0
    std::string reason;
  };
  const std::vector<Case> cases = {
      {"append in another lane", {{1, 1, Vote()}}, no_state},
      {"checkpoint in another lane", {{1, 1, Of(RecordType::kCheckpoint)}}, no_state},
      {"truncation in another lane", {{1, 1, Of(RecordType::kTruncatePrefix)}}, no_state},
      {"reset in another lane", {{1, 1, Of(RecordType::kReset)}}, no_state},
      {"append in a file without states", {{0, 2, Vote()}}, no_state},
      {"append in the lane that was left", {{1, 1, State(1, 6)}, {0, 1, Vote()}}, no_state},
      {"append after a stale state", {{1, 1, State(1, 6)}, {0, 2, State(0, kBirth)}, {0, 2, Vote()}}, no_state},
      {"leave in another lane", {{1, 1, Leave()}}, other_lane},
      {"destroy in another lane", {{1, 1, Destroy()}}, other_lane},
      {"one residence in two lanes", {{1, 1, State(1, kBirth)}}, other_lane},
      {"state of another lane", {{1, 1, State(0, 6)}}, other_lane},
      {"creation with an old residence", {{1, 1, Create(1, 4)}}, "is created with a residence that is not new"},
  };
  for (auto [name, frames, reason] : cases) {
    SCOPED_TRACE(name);
    frames.insert(frames.begin(), {0, 1, Create(0)});
    const auto disk = DiskWith(frames);
    const auto before = disk->Snapshot();
    const Failure started = StoreRig(disk).Start();
    EXPECT_EQ(started.status, CHR_E_CORRUPT);
    EXPECT_NE(started.message.find("group 1 " + reason), std::string::npos) << started.message;
    EXPECT_TRUE(disk->Snapshot() == before) << "the start changed files";
  }
}

TEST(MisplacedRecordTest, WhatLanesWriteDuringAMoveIsAccepted) {
  const std::map<std::string, std::vector<Frame>> cases = {
      {"rotation", {{0, 2, State(0, kBirth)}, {0, 2, Vote()}}},
      {"seal", {{0, 1, State(0, 6)}, {0, 1, Vote()}}},
      {"move", {{1, 1, State(1, 6)}, {0, 1, Leave()}, {1, 1, Vote()}}},
      {"the old lane rotates during the move",
       {{1, 1, State(1, 6)}, {0, 2, State(0, kBirth)}, {0, 2, Leave()}, {1, 1, Vote()}}},
      {"the old lane rotates before the leave, and the new lane's first file is dropped",
       {{0, 2, Leave()}, {1, 2, State(1, 6)}, {1, 2, Vote()}}},
      {"move and back", {{1, 1, State(1, 6)}, {0, 1, Leave()}, {0, 1, State(0, 7)}, {0, 1, Vote()}}},
  };
  for (auto [name, frames] : cases) {
    SCOPED_TRACE(name);
    frames.insert(frames.begin(), {0, 1, Create(0)});
    StoreRig rig(DiskWith(frames));
    const Failure started = rig.Start();
    ASSERT_TRUE(started.ok()) << started.message;
    EXPECT_EQ(rig.Groups(), std::vector<uint64_t>{kGroup});
  }
}

}  // namespace
}  // namespace chronik_log_wal
