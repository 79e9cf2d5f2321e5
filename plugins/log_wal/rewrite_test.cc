// SPDX-License-Identifier: Apache-2.0
// Goal: an entry that is rewritten (log compaction) is the old or the new one at any time, whatever happens, and the
// space of the old one is freed. Method: a store on a test disk, compared with a plain model; the power goes at every
// single write, sync and rename of a rewrite.
#include <gtest/gtest.h>

#include <atomic>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

class RewriteTest : public StoreTest {
 protected:
  // Several closed segments, nothing in memory, and no journal file that the flusher still has to free.
  void Fill(int operations = 60) {
    Options eager = SmallOptions();
    eager.tail_bytes_max = 0;
    Restart(eager);
    ASSERT_TRUE(rig_->Open(1).ok());
    for (int i = 0; i < operations; ++i) {
      Append(1, 2, 1000);
      AwaitFlusher();
    }
    while (Journal().size() > 1) std::this_thread::yield();
    ASSERT_EQ(rig_->Rewritable(1), model_[1].last_index() + 1);
  }
  // Later rewrites then need nothing of the lane.
  void Seal() { ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.back()}), CHR_OK); }
  // What every second entry of [first, end) is to become.
  std::vector<LogEntry> Smaller(uint64_t first, uint64_t end) {
    std::vector<LogEntry> out;
    for (LogEntry entry : model_[1].entries) {
      if (entry.index < first || entry.index >= end || entry.index % 2 == 0) continue;
      entry.payload = "rewritten " + std::to_string(entry.index);
      entry.max_timestamp = -1;
      out.push_back(entry);
    }
    return out;
  }
  void Note(const std::vector<LogEntry>& rewritten) {
    for (const LogEntry& entry : rewritten) {
      if (entry.index >= model_[1].first_index) model_[1].entries[entry.index - model_[1].first_index] = entry;
    }
  }
  uint64_t SegmentBytes() {
    uint64_t bytes = 0;
    for (const std::string& path : disk_->Files(".log")) bytes += disk_->Content(path).size();
    return bytes;
  }
};

TEST_F(RewriteTest, GivesEntriesOtherPayloadsAndFreesTheOldOnes) {
  Fill();
  const uint64_t before = SegmentBytes();
  for (int round = 0; round < 3; ++round) {
    const auto smaller = Smaller(1, rig_->Rewritable(1));
    ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
    Note(smaller);
    ExpectImage(1);
  }
  EXPECT_LT(SegmentBytes(), before * 2 / 3);
  EXPECT_TRUE(disk_->Files(".tmp").empty());
  FreeJournal();  // so that nothing but segments has them
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
  Append(1, 3);
  ExpectImage(1);
}

TEST_F(RewriteTest, WhatIsStillInMemoryAndTheSegmentThatGrowsAreNoException) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 5, 1000);
  ASSERT_TRUE(disk_->Files(".rix").empty());
  for (int round = 0; round < 3; ++round) {
    const auto smaller = Smaller(1, rig_->Rewritable(1));
    ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
    Note(smaller);
    ExpectImage(1);
    Append(1, 5, 1000);
    ExpectImage(1);
  }
  EXPECT_EQ(disk_->Files(".rix").size(), 1u) << "a segment that was rewritten grows on";
  FreeJournal();
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(RewriteTest, TheJournalDoesNotBringOldPayloadsBack) {
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int round = 0; round < 3; ++round) {
    Append(1, 5, 1000);
    const auto smaller = Smaller(1, rig_->Rewritable(1));
    ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
    Note(smaller);
    Append(1, 2, 1000);
    PowerCut();
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
  }
}

// As version 1 named what it had rewritten.
TEST_F(RewriteTest, WhatAnOlderVersionRewroteIsPackedOneSegmentAtATime) {
  ASSERT_NO_FATAL_FAILURE(Fill());
  FreeJournal();
  rig_.reset();
  for (const char* ending : {".log", ".rix"}) {
    for (const std::string& path : disk_->Files(ending)) {
      if (path.find("/1-") == std::string::npos) continue;
      disk_->Put(path.substr(0, path.size() - 4) + "-00000001" + ending, disk_->Content(path));
    }
  }
  Boot();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  const std::string first = disk_->Files("-00000001.rix").front();
  disk_->FlipBit(first, 2 * kRowBytes + 10);  // the row of entry 3, which nobody asks for
  const LogEntry other = model_[1].entries[50];
  const size_t plain = disk_->Files("-00000001.rix").size();
  for (size_t packed = 1; packed < 4; ++packed) {
    EXPECT_EQ(rig_->Rewrite(1, {other}), CHR_OK) << "damage elsewhere is no reason to refuse";
    EXPECT_EQ(disk_->Files("-00000001.rix").size(), plain - packed);
  }
  disk_->FlipBit(first, 2 * kRowBytes + 10);
  ExpectImage(1);
}

TEST_F(RewriteTest, OnlyPayloads) {
  Fill();
  LogEntry entry = model_[1].entries[3];
  entry.payload = "x";
  const auto refused = [&](auto change) {
    LogEntry changed = entry;
    change(changed);
    EXPECT_EQ(rig_->Rewrite(1, {changed}), CHR_E_INVALID);
  };
  refused([](LogEntry& e) { ++e.term; });
  refused([](LogEntry& e) { ++e.base_offset; });
  refused([](LogEntry& e) { ++e.offset_count; });
  refused([](LogEntry& e) { ++e.kind; });
  EXPECT_EQ(rig_->Rewrite(1, {model_[1].entries[4], entry}), CHR_E_INVALID) << "not in order";
  entry = model_[1].entries.back();
  ++entry.index;
  EXPECT_EQ(rig_->Rewrite(1, {entry}), CHR_E_INVALID) << "it is not there";
  ExpectImage(1);
  EXPECT_TRUE(disk_->Files(".tmp").empty());
}

TEST_F(RewriteTest, PassesOverWhatAPrefixTookAway) {
  Fill();
  const auto smaller = Smaller(1, rig_->Rewritable(1));
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, rig_->Rewritable(1) - 3)), CHR_OK);
  model_[1].TruncatePrefix(rig_->Rewritable(1) - 3);
  ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
  Note(smaller);
  ExpectImage(1);
}

// How the host repairs an entry: with the payload that another replica has.
TEST_F(RewriteTest, MendsWhatIsDamagedAndKeepsOtherDamageKnown) {
  Fill();
  const std::string segment = disk_->Files(".log").front();
  const std::string content = disk_->Content(segment);
  const LogEntry& mended = model_[1].entries[1];
  const LogEntry& other = model_[1].entries[3];
  for (const LogEntry* entry : {&mended, &other}) disk_->FlipBit(segment, content.find(entry->payload) + 10);
  const auto read = [this](const LogEntry& entry) {
    std::vector<LogEntry> got;
    return rig_->Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(entry.index), entry.index + 1, 1, 1, &got);
  };
  ASSERT_EQ(read(mended), CHR_E_CORRUPT);
  ASSERT_EQ(rig_->Rewrite(1, {mended}), CHR_OK);
  EXPECT_EQ(read(mended), CHR_OK);
  EXPECT_EQ(read(other), CHR_E_CORRUPT) << "a copy must not make it look sound";
  ASSERT_EQ(rig_->Rewrite(1, {other}), CHR_OK);
  ExpectImage(1);
}

TEST_F(RewriteTest, ReadersSeeTheOldOrTheNewAndNothingElse) {
  Fill();
  const auto smaller = Smaller(1, rig_->Rewritable(1));
  const LogImage old = model_[1];
  Note(smaller);
  std::atomic<bool> done{false};
  std::vector<LogEntry> back;
  for (const LogEntry& entry : smaller) back.push_back(old.entries[entry.index - 1]);
  std::thread rewriter([&] {
    for (int i = 0; i < 20; ++i) EXPECT_EQ(rig_->Rewrite(1, i % 2 == 0 ? smaller : back), CHR_OK);
    done = true;
  });
  const uint64_t end = old.last_index() + 1;
  while (!done) {
    for (uint64_t index = 1; index < end; index += 7) {
      std::vector<LogEntry> got;
      EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(index), end, 3000, 0, &got), CHR_OK);
      for (const LogEntry& entry : got) {
        EXPECT_TRUE(entry == old.entries[entry.index - 1] || entry == model_[1].entries[entry.index - 1]);
      }
    }
  }
  rewriter.join();
}

TEST_F(RewriteTest, APowerCutAtAnyPointLeavesEachEntryOldOrNew) {
  uint64_t cuts = 0;
  for (bool finished = false; !finished; ++cuts) {
    disk_ = std::make_shared<FaultyDisk>(static_cast<uint32_t>(cuts) + 1);
    disk_->TearSectors(20);
    model_.clear();
    rig_.reset();
    Boot();
    ASSERT_NO_FATAL_FAILURE(Fill(30));
    if (cuts % 2 == 0) FreeJournal();
    const auto smaller = Smaller(1, rig_->Rewritable(1));
    const LogImage old = model_[1];
    disk_->CrashAfter(cuts + 1);
    const chr_status status = rig_->Rewrite(1, smaller);
    finished = !disk_->crashed();
    if (finished) {
      ASSERT_EQ(status, CHR_OK);
    }
    ASSERT_NO_FATAL_FAILURE(PowerCut());
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    LogImage found;
    ASSERT_EQ(rig_->ReadImage(1, &found), CHR_OK) << "cut " << cuts << ": " << rig_->trouble();
    Note(smaller);
    ASSERT_EQ(found.entries.size(), old.entries.size()) << "cut " << cuts;
    for (size_t i = 0; i < found.entries.size(); ++i) {
      const LogEntry& entry = found.entries[i];
      EXPECT_TRUE(entry == old.entries[i] || entry == model_[1].entries[i]) << "cut " << cuts << " index " << i + 1;
    }
    // It goes on from there, and cleans up.
    model_[1].entries = found.entries;
    Append(1, 2);
    ExpectImage(1);
    if (rig_->Rewritable(1) > 1) {
      ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[0]}), CHR_OK);
    }
    ExpectImage(1);
  }
  EXPECT_GT(cuts, 20u);
}

// What a crash left of a rewrite has the name that the next one gives its file, and is still to be removed.
TEST_F(RewriteTest, TheNewFileIsNotTakenForWhatACrashLeft) {
  Fill();
  FreeJournal();
  ASSERT_TRUE(rig_->Open(77).ok());
  Append(77, 1);
  AwaitFlusher();
  const std::string dropped = disk_->Files("/77-").front();
  rig_->Close(77);
  ASSERT_EQ(rig_->Destroy(77), CHR_OK);
  rig_.reset();
  const std::string segment = disk_->Files(".log").front();
  disk_->Put(segment.substr(0, segment.size() - 4) + "-00000001.log", "half of it");
  disk_->Put(dropped, "of a group that is gone");
  disk_->HoldNextRemove("/77-");  // which comes first
  Boot();
  disk_->AwaitHeld();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  const auto smaller = Smaller(1, rig_->Rewritable(1));
  EXPECT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
  disk_->Release();
  while (!disk_->Files(dropped).empty()) std::this_thread::yield();
  FreeJournal();  // the flusher has done what came before
  Note(smaller);
  ExpectImage(1);
}

TEST_F(RewriteTest, MendsARowToo) {
  Fill();
  const LogEntry& mended = model_[1].entries[2];
  disk_->FlipBit(disk_->Files(".rix").front(), 2 * kRowBytes + 10);
  std::vector<LogEntry> got;
  ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 3, 4, 1, 1, &got), CHR_E_CORRUPT);
  ASSERT_EQ(rig_->Rewrite(1, {mended}), CHR_OK);
  ExpectImage(1);
  FreeJournal();
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(RewriteTest, DamageInTheOldIndexStopsItAndNothingChanges) {
  Fill();
  Seal();
  disk_->FlipBit(disk_->Files(".rix").front(), 10);
  ASSERT_EQ(rig_->Rewrite(1, {}), CHR_OK);  // waits in the rig's one thread until no journal file is being prepared
  const auto before = disk_->Snapshot();
  EXPECT_EQ(rig_->Rewrite(1, Smaller(2, 12)), CHR_E_CORRUPT);
  EXPECT_TRUE(disk_->Snapshot() == before);
}

TEST_F(RewriteTest, AFullDiskStopsItAndNothingChanges) {
  Fill();
  disk_->LimitFiles(".tmp.log", 500);
  EXPECT_EQ(rig_->Rewrite(1, Smaller(1, rig_->Rewritable(1))), CHR_E_NO_SPACE);
  disk_->LimitFiles("", 0);
  EXPECT_TRUE(disk_->Files(".tmp").empty());
  ExpectImage(1);
}

TEST_F(RewriteTest, WithoutDescriptorsItFailsAtAnyPointAndCanBeTriedAgain) {
  Fill(20);
  const LogImage old = model_[1];
  chr_status status = CHR_E_NO_SPACE;
  for (uint64_t operations = 0; status != CHR_OK; ++operations) {
    const auto smaller = Smaller(1, rig_->Rewritable(1));
    disk_->TakeDescriptors(operations);
    status = rig_->Rewrite(1, smaller);
    disk_->GiveDescriptors();
    ASSERT_TRUE(status == CHR_OK || status == CHR_E_NO_SPACE) << status;
    LogImage found;
    ASSERT_EQ(rig_->ReadImage(1, &found), CHR_OK);
    Note(smaller);
    for (size_t i = 0; i < found.entries.size(); ++i) {
      const LogEntry& entry = found.entries[i];
      EXPECT_TRUE(entry == old.entries[i] || entry == model_[1].entries[i]) << operations << " index " << i + 1;
    }
  }
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  EXPECT_TRUE(disk_->Files(".tmp").empty());
  ExpectImage(1);
  FreeJournal();
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(RewriteTest, ATruncationFindsWhatWasPutInThePlaceOfItsSegment) {
  Fill();
  Seal();
  const auto smaller = Smaller(1, rig_->Rewritable(1));
  disk_->HoldNextOpen(".log");
  const uint64_t truncation = rig_->TruncatePrefix(1, 4);
  disk_->AwaitHeld();
  const uint64_t append = rig_->Append(1, Continue(model_[1], 1, 10));
  ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
  disk_->Release();
  ASSERT_EQ(rig_->Wait(truncation), CHR_OK);
  ASSERT_EQ(rig_->Wait(append), CHR_OK);
  model_[1].Append(Continue(model_[1], 1, 10));
  Note(smaller);
  model_[1].TruncatePrefix(4);
  ExpectImage(1);
}

TEST_F(RewriteTest, ASuffixThatGoesMeanwhileLeavesTheRightSize) {
  Fill();
  FreeJournal();
  Restart();  // with a flusher that leaves what comes in memory: writing it would put the size right
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  Seal();
  const auto smaller = Smaller(1, rig_->Rewritable(1));
  const uint64_t from = 6;
  LogImage shorter = model_[1];
  shorter.entries.resize(from - 1);
  const auto entries = Continue(shorter, 1, 10, 2);
  const std::string segment = disk_->Files(".log").front();
  disk_->HoldNextOpen(segment.substr(0, segment.rfind('/')));  // not of group 1000, whose entries may be moved now
  const uint64_t append = rig_->Append(1, entries);
  disk_->AwaitHeld();
  ASSERT_EQ(rig_->Rewrite(1, smaller), CHR_OK);
  disk_->Release();
  ASSERT_EQ(rig_->Wait(append), CHR_OK);
  Note(smaller);
  model_[1].entries.resize(from - 1);
  model_[1].Append(entries);
  ExpectImage(1);
}

TEST_F(RewriteTest, AFailedSyncIsFatal) {
  Fill();
  disk_->FailSync(".tmp");
  EXPECT_EQ(rig_->Rewrite(1, Smaller(1, rig_->Rewritable(1))), CHR_E_FATAL);
  EXPECT_EQ(rig_->host().fatal_reports().size(), 1u);
}

}  // namespace
}  // namespace chronik_log_wal
