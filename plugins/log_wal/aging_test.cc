// SPDX-License-Identifier: Apache-2.0
// Files, disk space and the work of a start follow the live entries, and trouble with old files stays local.
#include <cstring>
#include <filesystem>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

class AgingTest : public StoreTest {
 protected:
  void SetUp() override { Reopen(); }
  void Reopen() {
    Restart(options_);
    ASSERT_TRUE(rig_->Open(1).ok());
  }
  // Stops the store, with all entries of group 1 in segments.
  void FlushAndStop() {
    FreeJournal();
    FreeJournal();
    rig_.reset();
  }
  void Truncate(uint64_t index) {
    ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, index)), CHR_OK);
    model_[1].TruncatePrefix(index);
  }
  std::vector<std::string> Indexes() {
    std::vector<std::string> files = disk_->Files("/groups/1-");
    std::erase_if(files, [](const std::string& path) { return !path.ends_with(".rix"); });
    return files;
  }
  void Zero(const std::string& path, size_t position, size_t bytes) {
    disk_->Put(path, disk_->Content(path).replace(position, bytes, bytes, '\0'));
  }
  // Leaves the rows as versions 1 to 3 wrote them. A row ends with its bound and its checksum.
  void ClearTimestampBounds(const std::string& path) {
    constexpr size_t kCrcAt = kRowBytes - sizeof(uint32_t);
    std::string rows = disk_->Content(path);
    for (size_t row = 0; row + kRowBytes <= rows.size(); row += kRowBytes) {
      rows.replace(row + kCrcAt - sizeof(uint32_t), sizeof(uint32_t), sizeof(uint32_t), '\0');
      const uint32_t crc = Crc32c(rows.data() + row, kCrcAt);
      std::memcpy(rows.data() + row + kCrcAt, &crc, sizeof crc);
    }
    disk_->Put(path, rows);
  }
  // As a replica does, one entry at a time. Returns how many were damaged.
  size_t Repair() {
    return static_cast<size_t>(std::ranges::count_if(model_[1].entries, [&](const LogEntry& entry) {
      std::vector<LogEntry> read;
      return rig_->Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(entry.index), entry.index + 1, 0, 1, &read) ==
                 CHR_E_CORRUPT &&
             rig_->Rewrite(1, {entry}) == CHR_OK;
    }));
  }

  Options options_ = BulkOptions();
};

TEST_F(AgingTest, SegmentsFollowThePolicy) {
  options_.tail_bytes_max = 0;
  Reopen();
  const auto segments_after = [&](uint64_t segment_bytes, uint64_t segment_ms) {
    rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, segment_bytes, segment_ms, 0});
    for (int i = 0; i < 4; ++i) {
      Append(1, 1, 500);
      AwaitFlusher();
    }
    return Indexes().size();
  };
  EXPECT_EQ(segments_after(0, 0), 1U);
  EXPECT_EQ(segments_after(1000, 0), 3U);
  rig_->host().EverythingTakes(std::chrono::milliseconds(1));
  EXPECT_EQ(segments_after(0, 1), 7U);
}

TEST_F(AgingTest, EntriesWithoutPayloadsShareOneSegmentOfAnyAge) {
  rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, 0, 1, 0});
  rig_->host().EverythingTakes(std::chrono::milliseconds(1));
  for (uint64_t term = 1; term <= 4; ++term) {
    Append(1, 1, 0, term);
    FreeJournal();
  }
  EXPECT_EQ(Indexes().size(), 1U);
  Reopen();
  ExpectImage(1);
}

TEST_F(AgingTest, GapsKeepFilesAndBytesInProportionToTheLiveEntries) {
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 3; ++i) Append(1, 200);
    ASSERT_EQ(rig_->Rewrite(1, {GapOver(model_[1].entries.front(), model_[1].entries.back())}), CHR_OK);
  }
  EXPECT_LE(Indexes().size(), 2U);
  uint64_t bytes = 0;
  for (const std::string& path : disk_->Files("/groups/1-")) bytes += disk_->Content(path).size();
  EXPECT_LT(bytes, 1000U);
  EXPECT_EQ(rig_->group(1).disk_bytes(), bytes);
}

TEST_F(AgingTest, RowsWithoutTimestampBoundsAreSearchedOnce) {
  for (int i = 0; i < 20; ++i) Append(1, 500, 40);
  FlushAndStop();
  for (const std::string& path : Indexes()) ClearTimestampBounds(path);
  Reopen();
  const LogEntry& newest = model_[1].entries.back();
  uint64_t before = 0;
  for (int search = 0; search < 2; ++search) {
    before = disk_->reads();
    std::vector<LogEntry> found;
    ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_TIMESTAMP, newest.max_timestamp, newest.index + 1, 1, 0, &found), CHR_OK);
    EXPECT_EQ(found, std::vector{newest});
  }
  EXPECT_LE(disk_->reads() - before, 8U);
}

TEST_F(AgingTest, AReadTakesRowsInProportionToItsResult) {
  constexpr size_t kEntryBytes = 40;
  constexpr uint32_t kEntriesMax = 10000;  // never reached; a read with such a limit starts no read-ahead
  options_.segment_bytes = 1 << 20;
  Reopen();
  for (int i = 0; i < 20; ++i) Append(1, 500, kEntryBytes);
  FlushAndStop();
  ASSERT_EQ(Indexes().size(), 1U);
  Reopen();
  AwaitFlusher();
  const uint64_t end = model_[1].last_index() + 1;
  for (const uint32_t by : {CHR_LOG_BY_INDEX, CHR_LOG_BY_OFFSET, CHR_LOG_BY_TIMESTAMP}) {
    for (const size_t entries : {1U, 100U, 4000U}) {
      SCOPED_TRACE(testing::Message() << "by " << by << ", " << entries << " entries");
      const uint64_t bytes_before = disk_->bytes_read();
      const uint64_t reads_before = disk_->reads();
      std::vector<LogEntry> found;
      ASSERT_EQ(rig_->Read(1, by, 1, end, entries * kEntryBytes, kEntriesMax, &found), CHR_OK);
      ASSERT_GE(found.size(), entries / 2);
      EXPECT_LE(disk_->bytes_read() - bytes_before, 8192 + (found.size() * 10 * kRowBytes));
      EXPECT_LE(disk_->reads() - reads_before, 24U) << "a bisection, a few blocks of rows and the payloads";
    }
  }
}

TEST_F(AgingTest, AFlippedBitInAnyRowCostsOneEntry) {
  for (uint64_t term = 1; term <= 4; ++term) Append(1, 3, 3000, term);
  FlushAndStop();
  const auto sound = disk_;
  for (const std::string& path : Indexes()) {
    for (size_t at = 0; at < sound->Content(path).size(); at += 29) {
      disk_ = sound->Copy();
      disk_->FlipBit(path, at);
      ASSERT_NO_FATAL_FAILURE(Reopen()) << path << " at " << at;
      EXPECT_EQ(Repair(), 1U);
      ExpectImage(1);
    }
  }
}

TEST_F(AgingTest, LostRowsAreRepairedAlsoAmongGaps) {
  for (int i = 0; i < 8; ++i) {
    const auto entries = Continue(model_[1], 5, 100);
    const std::vector<LogEntry> added{GapOver(entries[0], entries[3]), entries[4]};
    ASSERT_EQ(rig_->Wait(rig_->Append(1, added)), CHR_OK);
    model_[1].Append(added);
  }
  FlushAndStop();
  const auto sound = disk_;
  for (size_t row = 0; row + 3 <= model_[1].entries.size(); ++row) {
    disk_ = sound->Copy();
    Zero(Indexes().front(), row * kRowBytes, 3 * kRowBytes);
    ASSERT_NO_FATAL_FAILURE(Reopen()) << row;
    EXPECT_EQ(Repair(), 3U) << row;
    ExpectImage(1);
  }
}

TEST_F(AgingTest, AShortOrMissingIndexCostsItsSegmentsRepair) {
  for (int i = 0; i < 3; ++i) {
    Append(1, 6, 3000);
    FreeJournal();
  }
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[7]}), CHR_OK);
  FlushAndStop();
  const auto sound = disk_;
  for (const std::string& path : Indexes()) {
    for (const bool missing : {false, true}) {
      disk_ = sound->Copy();
      disk_->Put(path, disk_->Content(path).substr(0, 70));
      ASSERT_EQ(missing ? disk_->Mount()->Remove(path) : 0, 0);
      ASSERT_NO_FATAL_FAILURE(Reopen()) << path;
      EXPECT_LE(Repair(), 6U) << path;
      ExpectImage(1);
    }
  }
}

TEST_F(AgingTest, LostRowsAtAChangeOfTermCostOnlyTheirGroup) {
  Append(1, 5, 100, 1);
  Append(1, 5, 100, 2);
  FlushAndStop();
  Zero(Indexes().front(), 4 * kRowBytes, 2 * kRowBytes);
  Boot(options_);
  const Failure opened = rig_->Open(1);
  EXPECT_EQ(opened.status, CHR_E_CORRUPT);
  EXPECT_NE(opened.message.find("entries 5 to 6"), std::string::npos) << opened.message;
  ASSERT_TRUE(rig_->Open(1000).ok());
  ExpectImage(1000);
}

TEST_F(AgingTest, AReplayedTruncationTellsTheTermOfLostRows) {
  Append(1, 5, 100, 1);
  Append(1, 5, 100, 2);
  FreeJournal();
  Truncate(7);
  disk_->Crash();
  rig_.reset();
  disk_->Reboot();
  Zero(Indexes().front(), 4 * kRowBytes, 3 * kRowBytes);
  ASSERT_NO_FATAL_FAILURE(Reopen());
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.front()}), CHR_OK);
  ExpectImage(1);
}

TEST_F(AgingTest, APackedSegmentDoesWithoutItsEnd) {
  Append(1, 700);
  FreeJournal();
  Append(1, 1);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.front(), model_[1].entries.back()}), CHR_OK);
  FlushAndStop();
  const std::string path = Indexes().front();
  ASSERT_TRUE(disk_->Content(path).starts_with("CHRKPACK"));
  Zero(path, disk_->Content(path).size() - 72, 72);
  ASSERT_NO_FATAL_FAILURE(Reopen());
  ExpectImage(1);
}

TEST_F(AgingTest, ASegmentThatCannotBeRemovedStopsNothing) {
  options_ = Erasing(options_);
  Append(1, 20, 1000);
  FreeJournal();
  disk_->quirks.refuses_segment_removal = true;
  Truncate(21);
  FlushAndStop();
  Reopen();
  ExpectImage(1);
  EXPECT_EQ(Indexes().size(), 1U);
  disk_->quirks.refuses_segment_removal = false;
  while (!Indexes().empty()) std::this_thread::yield();
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
}

TEST_F(AgingTest, ADirectoryThatCannotBeRemovedStopsNothing) {
  options_ = Erasing(options_);
  options_.directory = testing::TempDir() + "chronik-trash-XXXXXX";
  ASSERT_NE(::mkdtemp(options_.directory.data()), nullptr);
  rig_ = std::make_unique<StoreRig>(MakePosixFileSystem(), options_);
  ASSERT_TRUE(rig_->Start().ok() && rig_->Open(1).ok());
  Append(1, 1);
  const std::filesystem::path directory = rig_->group(1).directory;
  std::filesystem::create_directories(directory / "foreign");
  rig_->Close(1);
  ASSERT_EQ(rig_->Destroy(1), CHR_OK);
  while (rig_->host().warnings().empty()) ASSERT_FALSE(rig_->store().fatal());
  const std::string moved = options_.directory + "/trash-" + directory.filename().string();
  EXPECT_TRUE(std::filesystem::remove(moved + "/foreign"));
  while (std::filesystem::exists(moved)) std::this_thread::yield();
  rig_.reset();
  std::filesystem::remove_all(options_.directory);
}

TEST_F(AgingTest, AFullDiskWithCopyOnWriteCanBeFreed) {
  disk_->quirks.copies_on_write = true;
  disk_->LimitBytes(2 << 20);
  options_.journal_file_bytes = 256 << 10;
  options_.headroom_bytes = 512 << 10;
  Reopen();
  const auto append = [&] {
    const auto entries = Continue(model_[1], 3, 3000);
    const chr_status status = rig_->Wait(rig_->Append(1, entries));
    if (status == CHR_OK) model_[1].Append(entries);
    return status;
  };
  chr_status status = CHR_OK;
  while (status == CHR_OK) status = append();
  EXPECT_EQ(status, CHR_E_NO_SPACE);
  Truncate(model_[1].last_index() + 1);
  while (status == CHR_E_NO_SPACE) status = append();
  EXPECT_EQ(status, CHR_OK);
  ExpectImage(1);
}

}  // namespace
}  // namespace chronik_log_wal
