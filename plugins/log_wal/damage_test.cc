// SPDX-License-Identifier: Apache-2.0
// Goal: bytes that are not what was written are reported and never read as data, and what a power cut leaves is not
// taken for damage. Method: a store on a test disk; files are changed while it is down, or under it.
#include <gtest/gtest.h>

#include "plugins/log_wal/group.h"
#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

// More than one bit away from every known version, or a start would correct it.
constexpr char kNewerVersion = 0x30;

class DamageTest : public StoreTest {
 protected:
  // More than a checksum can correct. A second call undoes it.
  void FlipTwoBits(const std::string& path, uint64_t position) {
    for (const uint64_t at : {position, position + 1}) disk_->FlipBit(path, at);
  }
  void Kill() {
    disk_->Disconnect();
    rig_.reset();
  }
  bool HasWarned(const std::string& part) {
    return std::ranges::any_of(rig_->host().warnings(), [&](const auto& w) { return w.find(part) != w.npos; });
  }
  uint64_t PositionOf(const std::string& bytes) { return disk_->Content(Journal().back()).find(bytes); }
  chr_status ReadEntry(uint64_t index) {
    std::vector<LogEntry> got;
    return rig_->Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(index), index + 1, 1, 0, &got);
  }
};

TEST_F(DamageTest, ATornLastFrameIsDroppedAndTheRestStays) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 3);
  const LogImage before = model_[1];
  Append(1, 1);
  Kill();
  RemoveReceipt();
  FlipTwoBits(Journal().back(), Frames(Journal().back()).back() + kFrameHeaderBytes + 20);
  Boot();
  ASSERT_EQ(rig_->host().warnings().size(), 1U);
  EXPECT_NE(rig_->host().warnings()[0].find("dropping the last commit"), std::string::npos);
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  model_[1] = before;
  ExpectImage(1);
}

TEST_F(DamageTest, AFlippedBitAnywhereInTheLastCommitOrTheFilesHeaderIsCorrected) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 3);
  const chr_hard_state vote{9, 2, 0};
  const auto entries = Continue(model_[1], 2, 30);
  ASSERT_EQ(rig_->Wait(rig_->Append(1, entries, &vote)), CHR_OK);
  model_[1].Append(entries);
  model_[1].term = vote.term;
  model_[1].vote = vote.vote;
  Kill();
  const auto sound = disk_->Copy();
  const std::string path = Journal().back();
  const uint64_t end = PositionOf(entries.back().payload) + entries.back().payload.size();
  for (const auto& [from, to] : {std::pair<uint64_t, uint64_t>(0, kFileHeaderUsedBytes), {LastFrame(path), end}}) {
    for (uint64_t at = from; at < to && !HasFailure(); ++at) {
      SCOPED_TRACE(at);
      disk_ = sound->Copy();
      disk_->FlipBit(path, at);
      ASSERT_NO_FATAL_FAILURE(Boot());
      EXPECT_TRUE(HasWarned("corrected a flipped bit"));
      ASSERT_TRUE(rig_->Open(1, 0, false).ok());
      ExpectImage(1);
      rig_.reset();
    }
  }
}

TEST_F(DamageTest, ALastCommitThatIsDamagedAndNotTornKeepsItsPlaceInTheLog) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 1);
  Append(1, 1, 13'000);
  Kill();
  const auto sound = disk_->Copy();
  const uint64_t at = PositionOf(model_[1].entries.back().payload) + 6000;
  for (const bool unreadable : {false, true}) {
    disk_ = sound->Copy();
    unreadable ? disk_->FailBlock(Journal().back(), at) : disk_->FlipBit(Journal().back(), at);
    Boot();
    EXPECT_TRUE(HasWarned("damaged entries"));
    PowerCut();
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    EXPECT_EQ(ReadEntry(1), CHR_OK);
    EXPECT_EQ(ReadEntry(2), CHR_E_CORRUPT);
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.back()}), CHR_OK);
    ExpectImage(1);
    rig_.reset();
  }
}

TEST_F(DamageTest, ABadBlockIsRepairedAlsoWhereItHeldZeros) {
  ASSERT_TRUE(rig_->Open(1).ok());
  std::vector<LogEntry> entries = Continue(model_[1], 1, kFrameAlign);
  entries.front().payload.resize(kFrameAlign + 4, '\0');
  ASSERT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_OK);
  model_[1].Append(entries);
  Append(1, 1);
  EagerFlusher();
  disk_->FailBlock(disk_->Files(".log").back(), kFrameAlign);
  ASSERT_EQ(rig_->Rewrite(1, model_[1].entries), CHR_OK);
  ExpectImage(1);
}

TEST_F(DamageTest, ALostSectorIsDamageOnlyIfALaterCommitShowsThatItWasSynced) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 3; ++i) Append(1, 1, 3000);
  Kill();
  RemoveReceipt();
  std::string content = disk_->Content(Journal().back());
  for (const size_t i : {0, 2})
    content.replace(PositionOf(model_[1].entries[i].payload) + 1000, kSectorBytes, kSectorBytes, '\0');
  disk_->Put(Journal().back(), content);
  disk_->LimitFiles("/groups/", 0);  // so that the entries are read from memory
  Boot();
  EXPECT_TRUE(HasWarned("dropping the last commit"));
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  EXPECT_EQ(rig_->group(1).state.last_index, 2U);
  EXPECT_EQ(ReadEntry(1), CHR_E_CORRUPT);
  EXPECT_EQ(ReadEntry(2), CHR_OK);
}

// The commit was acknowledged, and a replica without it could elect a leader that lacks it too.
TEST_F(DamageTest, NoSectorOfACompletedLastCommitPassesForTorn) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 2; ++i) Append(1, 1, 3000);
  Kill();
  const std::string path = Journal().back();
  const uint64_t frame = LastFrame(path);
  const auto files = disk_->Snapshot();
  for (uint64_t sector = 0; sector * kSectorBytes < 3000; ++sector) {
    for (const char filler : {'\0', 'x'}) {
      rig_.reset();
      disk_ = std::make_shared<FaultyDisk>(1);
      for (const auto& [name, content] : files) disk_->Put(name, content);
      disk_->Put(path,
                 disk_->Content(path).replace(frame + (sector * kSectorBytes), kSectorBytes, kSectorBytes, filler));
      if (sector == 0) {
        EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
        continue;
      }
      ASSERT_NO_FATAL_FAILURE(Boot());
      ASSERT_TRUE(rig_->Open(1, 0, false).ok());
      EXPECT_EQ(ReadEntry(2), CHR_E_CORRUPT) << "sector " << sector;
    }
  }
}

TEST_F(DamageTest, AJournalThatHasLostItsWholeEndIsRefused) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 3; ++i) Append(1, 1);
  Kill();
  std::string content = disk_->Content(Journal().back());
  std::fill(content.begin() + static_cast<ptrdiff_t>(Frames(Journal().back()).at(1)), content.end(), '\0');
  disk_->Put(Journal().back(), content);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  RemoveReceipt();
  Boot();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  EXPECT_EQ(rig_->group(1).state.last_index, 1U);
}

TEST_F(DamageTest, NoOlderCheckpointStandsInForADamagedOne) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (const char* blob : {"the older one", "the newer one"}) ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, blob)), CHR_OK);
  rig_.reset();
  FlipTwoBits(Journal().back(), PositionOf("the newer one"));
  for (const bool reaches_its_file : {false, true}) {
    disk_->LimitFiles(reaches_its_file ? "" : "/groups/", 0);
    Restart();
    while (reaches_its_file && Journal().size() > 1) std::this_thread::yield();
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    LogImage found;
    EXPECT_EQ(rig_->ReadImage(1, &found), CHR_E_CORRUPT);
  }
}

TEST_F(DamageTest, ReadsThatFailNowAndThenAreNoDamage) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 60; ++i) Append(1, 2, 1000);
  rig_.reset();
  disk_->FailEveryNthRead(2);
  Options idle = SmallOptions();
  idle.recovery_bytes_max = UINT64_MAX;
  disk_->LimitFiles("/journal/flushed", 0);  // which keeps the flusher from segments, whose failed reads are fatal
  Boot(idle);
  disk_->FailEveryNthRead(0);
  EXPECT_FALSE(HasWarned("damaged"));
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(DamageTest, AJournalThatHasOnlyAVoteMayNotBeMissing) {
  ASSERT_TRUE(rig_->Open(1, 1).ok());
  const chr_hard_state vote{9, 2, 0};
  ASSERT_EQ(rig_->Wait(rig_->Append(1, {}, &vote)), CHR_OK);
  rig_.reset();
  ASSERT_EQ(disk_->Mount()->Remove(Journal().back()), 0);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find("lane 1 are missing"), std::string::npos) << message_;
}

TEST_F(DamageTest, NoFrameIsTornAfterACleanStop) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 3);
  rig_.reset();
  const uint64_t last = Frames(Journal().back()).back() + kFrameHeaderBytes + 20;
  FlipTwoBits(Journal().back(), last);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  FlipTwoBits(Journal().back(), last);
  Boot();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(DamageTest, ALostFrameInTheMiddleIsCorruptionAndNothingIsTouched) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 6; ++i) Append(1, 1);
  rig_.reset();
  const std::string path = Journal().back();
  for (const uint64_t in_frame : {uint64_t{1}, uint64_t{20}, kFrameHeaderBytes + uint64_t{30}}) {
    const uint64_t at = Frames(path)[2] + in_frame;
    FlipTwoBits(path, at);
    EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
    EXPECT_NE(message_.find(path), std::string::npos) << message_;
    FlipTwoBits(path, at);
  }
  FlipTwoBits(path, 40);  // the file's header
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  FlipTwoBits(path, 40);
  Boot();
}

TEST_F(DamageTest, TheOnlyFrameOfAFileThatIsNotTheLastMayNotBeMissing) {
  ASSERT_TRUE(rig_->Open(1).ok());
  const std::string first = Journal().front();
  std::string content;
  for (const auto full = [&] { return Journal().back() != first; }; !full();) {
    content = disk_->Content(first);
    Append(1, 1, 3000);
  }
  rig_.reset();
  disk_->Put(first, content);  // the flusher may have dropped it by now
  for (const uint64_t at : Frames(first)) FlipTwoBits(first, at + 10);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find(first), std::string::npos) << message_;
}

TEST_F(DamageTest, AFlippedBitInASegmentIsReportedByReads) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 200; ++i) Append(1, 1, 2000);
  const std::string log = disk_->Files(".log").front();
  disk_->FlipBit(log, 2500);
  std::vector<LogEntry> got;
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 2, 3, 1, 0, &got), CHR_E_CORRUPT);
  EXPECT_TRUE(got.empty());
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 1, 2, 1, 0, &got), CHR_OK);
  Append(1, 1);  // the group goes on
  rig_.reset();
  disk_->FlipBit(disk_->Files(".rix").front(), 8);
  Boot();
  ASSERT_TRUE(rig_->Open(1).ok());
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 1, 2, 1, 0, &got), CHR_E_CORRUPT);
}

TEST_F(DamageTest, ADamagedRowFailsOnlyItsGroupsTruncation) {
  ASSERT_TRUE(rig_->Open(1).ok());
  ASSERT_TRUE(rig_->Open(2).ok());
  for (int i = 0; i < 200; ++i) Append(1, 1, 2000);
  disk_->FlipBit(disk_->Files(".rix").front(), 2 * kRowBytes + 8);
  const uint64_t truncation = rig_->TruncatePrefix(1, 3);
  const auto entries = Continue(model_[2], 1, 10);
  const uint64_t append = rig_->Append(2, entries);
  EXPECT_EQ(rig_->Wait(truncation), CHR_E_CORRUPT);
  EXPECT_EQ(rig_->Wait(append), CHR_OK);
  Append(1, 1);
}

TEST_F(DamageTest, RowsOfADroppedSuffixNeverStandInForDamagedOnes) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 30, 1000);  // in one operation, so in one segment, though that is more than a segment should hold
  EagerFlusher();
  const std::string first = disk_->Files(".rix").front();
  ASSERT_EQ(disk_->Content(first).size() / kRowBytes, 30u);
  model_[1].entries.resize(27);
  Append(1, 3, 1000, 2);  // in the next segment, as the first one is long enough
  AwaitFlusher();
  FreeJournal();
  rig_.reset();
  ASSERT_EQ(disk_->Content(first).size() / kRowBytes, 30u) << "the dropped rows should be there still";
  const std::string second = disk_->Files(".rix").at(1);
  ASSERT_EQ(disk_->Content(second).size() / kRowBytes, 3u);
  disk_->FlipBit(second, 8);
  Boot();
  ASSERT_TRUE(rig_->Open(1).ok());
  std::vector<LogEntry> got;
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 28, 29, 1, 0, &got), CHR_E_CORRUPT);
  EXPECT_EQ(rig_->group(1).TermAt(28), 2u);
}

TEST_F(DamageTest, AHalfWrittenSegmentIsNoneAfterItsEntriesWereReplaced) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 6, 3000);
  EagerFlusher();
  disk_->LimitFiles(".rix", kRowBytes);
  Append(1, 3, 3000);  // entry 7 begins a segment; the disk is full after its row
  while (disk_->Files(".rix").size() < 2 || disk_->Content(disk_->Files(".rix")[1]).size() < kRowBytes)
    std::this_thread::yield();
  model_[1].entries.resize(2);
  Append(1, 10, 3000, 2);
  disk_->LimitFiles("", 0);
  AwaitFlusher();  // all in the first segment, which is short again
  FreeJournal();
  Restart();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

// --- damage to a journal's last frame, which must not pass for a torn write once other files follow from it ----------

TEST_F(DamageTest, RowsOfALaterHistoryThanTheJournalsAreCorruption) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 30, 1000);
  EagerFlusher();
  FreeJournal();
  Append(1, 1);
  model_[1].entries.resize(27);
  Append(1, 6, 1000, 2);
  AwaitFlusher();
  rig_.reset();
  const std::string path = Journal().back();
  FlipTwoBits(path, LastFrame(path) + 20);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find(path), std::string::npos) << message_;
}

TEST_F(DamageTest, ACheckpointOfALaterHistoryThanTheJournalsIsCorruption) {
  ASSERT_TRUE(rig_->Open(1).ok());
  const std::string first = Journal().front();
  disk_->HoldNextWrite(".log");
  while (Journal().size() == 1) Append(1, 1, 3000);
  disk_->AwaitHeld();  // so that the checkpoint is there when the first file's entries go to segments
  ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, "later")), CHR_OK);
  disk_->Release();
  while (Journal().front() == first) std::this_thread::yield();
  ASSERT_FALSE(disk_->Files("/checkpoint").empty());
  rig_.reset();
  const std::string path = Journal().back();
  FlipTwoBits(path, LastFrame(path) + 20);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find(path), std::string::npos) << message_;
}

TEST_F(DamageTest, TheStatesThatAFileBeginsWithAreNotTornOnceOlderFilesAreGone) {
  ASSERT_TRUE(rig_->Open(1).ok());
  const chr_hard_state vote{9, 2, 0};
  ASSERT_EQ(rig_->Wait(rig_->Append(1, {}, &vote)), CHR_OK);
  Restart();
  while (Journal().size() > 1) std::this_thread::yield();
  rig_.reset();
  const std::string path = Journal().back();
  FlipTwoBits(path, kFileHeaderBytes + 20);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
}

TEST_F(DamageTest, WhatAStartFoundIsNotTornLater) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 2);
  Append(1, 1);
  const std::string path = Journal().back();
  const std::string content = disk_->Content(path);
  Restart();
  rig_.reset();
  disk_->Put(path, content);  // the flusher may have dropped it by now
  FlipTwoBits(path, LastFrame(path) + 20);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find(path), std::string::npos) << message_;
}

TEST_F(DamageTest, ADamagedMarkCountsAsAMissingOne) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 1);
  Restart();
  rig_.reset();
  const std::string mark = "/data/journal/flushed";
  const std::string whole = disk_->Content(mark);
  const auto sound = disk_->Copy();
  for (size_t at = 4; at + 1 < whole.size(); ++at) {
    FlipTwoBits(mark, at);
    Boot();
    EXPECT_TRUE(HasWarned(mark + " is damaged")) << at;
    Restart();
    EXPECT_FALSE(HasWarned(mark)) << at;
    rig_.reset();
    disk_ = sound->Copy();
  }
  disk_->Put(mark, std::string(1, kNewerVersion) + whole.substr(1));
  EXPECT_EQ(RefusedStart(), CHR_E_UNSUPPORTED);
  ASSERT_EQ(disk_->Mount()->Remove(mark), 0);
  Boot();  // as an older build left it
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(DamageTest, ANewerFormatIsRefused) {
  rig_.reset();
  std::string content = disk_->Content(Journal().back());
  content[4] = kNewerVersion;
  disk_->Put(Journal().back(), content);
  EXPECT_EQ(RefusedStart(), CHR_E_UNSUPPORTED);
}

TEST_F(DamageTest, AJournalFileThatWasCutShortIsNotTakenForATornWrite) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 6; ++i) Append(1, 1, 1000);
  disk_->Disconnect();
  rig_.reset();
  const std::string path = Journal().back();
  const std::string whole = disk_->Content(path);
  const uint64_t frame = Frames(path)[3];
  for (const uint64_t size : {frame - 1, frame + 30, frame + kFrameHeaderBytes + 100}) {
    disk_->Put(path, whole.substr(0, size));
    EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
    EXPECT_NE(message_.find("cut short"), std::string::npos) << message_;
    EXPECT_TRUE(message_.ends_with("docs/recovery.md")) << message_;
  }
  disk_->Put(path, whole.substr(0, frame));
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT) << "the receipt has later frames";
  RemoveReceipt();
  Boot();
  ASSERT_EQ(rig_->host().warnings().size(), 1u) << "a power failure may end a file at a block, too";
  EXPECT_NE(rig_->host().warnings()[0].find(path), std::string::npos);
  PowerCut();
  EXPECT_TRUE(rig_->host().warnings().empty());
}

TEST_F(DamageTest, NoSegmentIsClosedBeforeItsWriteBackErrorsAreKnown) {
  Options options = SmallOptions();
  options.tail_bytes_max = 0;
  options.unsynced_segments_open_max = 2;
  Restart(options);
  for (uint64_t group = 1; group <= 5; ++group) {
    ASSERT_TRUE(rig_->Open(group).ok());
    Append(group, 2);
    AwaitFlusher();
  }
  FreeJournal();
  EXPECT_EQ(disk_->unchecked_closes(), 0u);
}

// --- files with right checksums that describe an impossible log ------------------------------------------------------

TEST_F(DamageTest, AFrameThatIsOrderedBeforeItsPredecessorIsCorruption) {
  for (const uint64_t id : {1, 2}) {
    ASSERT_TRUE(rig_->Open(id).ok());
    Append(id, 1);
  }
  rig_.reset();
  const std::string path = Journal().back();
  std::string content = disk_->Content(path);
  auto* bytes = reinterpret_cast<uint8_t*>(content.data());
  FileHeader file;
  uint32_t version = 0;
  ASSERT_EQ(DecodeFileHeader(bytes, &file, &version), HeaderState::kValid);
  uint8_t* last = bytes + LastFrame(path);
  FrameHeader frame = DecodeFrameHeader(last, file.file_id).value_or(FrameHeader{});
  frame.order = 0;
  EncodeFrameHeader(frame, last);
  disk_->Put(path, content);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_NE(message_.find(path + ": a frame is ordered before"), std::string::npos) << message_;
}

TEST(ImpossibleLogTest, ARecordThatCreatesAGroupCannotTruncateEntries) {
  Record record;
  record.type = RecordType::kTruncatePrefix;
  record.creates = true;
  record.state.last_index = 9;
  record.index = 5;
  EXPECT_FALSE(Group(1, record.state, "group").CanApply(record));
}

TEST(ImpossibleLogTest, ASegmentWithoutTermsIsAGap) {
  GroupState state;
  state.last_index = 3;
  Group group(1, state, "group");
  group.Restore(state);
  Segment segment;
  segment.first_index = 1;
  segment.rows = 3;
  group.segments.push_back(std::make_shared<Segment>(segment));
  EXPECT_EQ(group.Gap(UINT64_MAX), "entry 3 is not the one that the journal tells of");
}

}  // namespace
}  // namespace chronik_log_wal
