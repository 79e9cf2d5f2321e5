// SPDX-License-Identifier: Apache-2.0
// Goal: what compaction has emptied costs little, is read like anything else, and damage to a part of it hides no
// other. Method: a store on a test disk, compared with a plain model.
#include <gtest/gtest.h>

#include <cstring>
#include <functional>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

// Batches without records, as compaction leaves them, in several segments and in a last one that grows.
class PackedTest : public StoreTest {
 protected:
  void FillAndHollow() {
    Options options = SmallOptions();
    options.segment_bytes = 300 << 10;
    options.tail_bytes_max = 0;
    Restart(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    for (int i = 0; i < 40; ++i) {
      Append(1, 100, 250, 1 + static_cast<uint64_t>(i) / 8);
      AwaitFlusher();
    }
    Hollow();
  }
  void Hollow() {
    std::vector<LogEntry> hollow;
    for (LogEntry entry : model_[1].entries) {
      if (entry.index % 1000 == 0) continue;  // the records that live
      entry.payload = "offset " + std::to_string(entry.base_offset) + std::string(40, 'h');
      entry.payload.resize(61, static_cast<char>(entry.index * 7919));
      entry.max_timestamp = -1;
      hollow.push_back(entry);
    }
    ASSERT_EQ(rig_->Rewrite(1, hollow), CHR_OK);
    for (const LogEntry& entry : hollow) model_[1].entries[entry.index - model_[1].first_index] = entry;
  }
  // Of the first packed segment: 512 entries, the first ones with 0.
  void DamageBlock(size_t block) {
    const std::string path = disk_->Files(".rix").front();
    const std::string rows = disk_->Content(path);
    ASSERT_TRUE(rows.starts_with("CHRKPACK"));
    uint32_t counts[2];  // of blocks and terms
    std::memcpy(counts, &rows[rows.size() - 16], sizeof counts);
    uint64_t begin = 0;
    std::memcpy(&begin, &rows[rows.size() - 72 - counts[1] * 24 - (counts[0] - block) * 8], sizeof begin);
    disk_->FlipBit(path, begin + 24 + 50);
  }
  chr_status ReadOne(uint64_t index) {
    std::vector<LogEntry> got;
    return rig_->Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(index), index + 1, 1, 1, &got);
  }
  // Each entry below `end` is found by index and by offset, unless it is damaged.
  void ExpectDamage(uint64_t end, const std::function<bool(uint64_t)>& is_damaged) {
    for (const LogEntry& entry : Entries(1, end - 1)) {
      std::vector<LogEntry> got;
      ASSERT_EQ(ReadOne(entry.index), is_damaged(entry.index) ? CHR_E_CORRUPT : CHR_OK) << entry.index;
      if (entry.offset_count == 0) continue;
      ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, entry.base_offset, model_[1].last_index() + 1, 1, 1, &got),
                is_damaged(entry.index) ? CHR_E_CORRUPT : CHR_OK)
          << entry.index;
      ASSERT_TRUE(got.empty() || got[0].index == entry.index) << entry.index;
    }
  }
  std::vector<LogEntry> Entries(uint64_t from, uint64_t to) {
    const auto begin = model_[1].entries.begin() - static_cast<int64_t>(model_[1].first_index);
    return {begin + static_cast<int64_t>(from), begin + static_cast<int64_t>(to) + 1};
  }
  void RestartWithoutJournal() {
    FreeJournal();
    PowerCut();
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  }
};

TEST_F(PackedTest, WhatHasLostItsRecordsCostsLittle) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  const std::vector<std::string> rows = disk_->Files(".rix");
  ASSERT_GT(rows.size(), 3u);
  size_t bytes = 0;
  for (size_t i = 0; i + 1 < rows.size(); ++i) {
    bytes += disk_->Content(rows[i]).size();
    bytes += disk_->Content(rows[i].substr(0, rows[i].size() - 3) + "log").size();
  }
  EXPECT_LT(bytes, 20 * model_[1].entries.size());
  ExpectImage(1);
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  ExpectImage(1);
  for (const int64_t offset : {0, 511, 512, 1700, 3999}) {
    std::vector<LogEntry> got;
    ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, offset, model_[1].last_index() + 1, 1 << 20, 3, &got), CHR_OK);
    ASSERT_FALSE(got.empty());
    EXPECT_LE(got[0].base_offset, offset);
    EXPECT_GT(got[0].base_offset + got[0].offset_count, offset);
  }
  Append(1, 300, 250, 9);
  ASSERT_NO_FATAL_FAILURE(Hollow());  // what was packed is rewritten, too
  ExpectImage(1);
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  ExpectImage(1);
}

TEST_F(PackedTest, IsCutAtBothEnds) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 700)), CHR_OK);
  model_[1].TruncatePrefix(700);
  ExpectImage(1);
  LogImage& log = model_[1];
  log.entries.resize(1650 - log.first_index);
  const auto entries = Continue(log, 2, 100, 9);
  ASSERT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_OK);
  log.Append(entries);
  ExpectImage(1);
  PowerCut();  // with a journal that says all this
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  ExpectImage(1);
}

TEST_F(PackedTest, DamageIsSeen) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  rig_.reset();
  const std::string rows = disk_->Files(".rix").front();
  const size_t size = disk_->Content(rows).size();
  size_t seen = 0;
  for (size_t at = 0; at < size; at += 97) {
    disk_->FlipBit(rows, at);
    StoreRig rig(disk_);
    ASSERT_TRUE(rig.Start().ok() && rig.Open(1, 0, false).ok()) << "byte " << at << " of " << size;
    LogImage found;
    const chr_status read = rig.ReadImage(1, &found);
    // The magic and the end are redundant.
    ASSERT_TRUE(read == CHR_E_CORRUPT || (read == CHR_OK && found == model_[1])) << "byte " << at << " of " << size;
    seen += read == CHR_E_CORRUPT ? 1 : 0;
    disk_->FlipBit(rows, at);
  }
  EXPECT_GE(seen + 2, size / 97);
}

TEST_F(PackedTest, AStartWarnsOfADamagedEnd) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  EXPECT_TRUE(rig_->host().warnings().empty());
  rig_.reset();
  const std::string rows = disk_->Files(".rix").front();
  disk_->FlipBit(rows, disk_->Content(rows).size() - 24);
  Boot();
  ASSERT_EQ(rig_->host().warnings().size(), 1U);
  EXPECT_NE(rig_->host().warnings()[0].find(rows), std::string::npos);
}

// As another replica gives them: as many as one answer holds, from wherever the damage was met.
TEST_F(PackedTest, ADamagedBlockIsRepairedInParts) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 100)), CHR_OK);
  model_[1].TruncatePrefix(100);
  DamageBlock(0);
  ASSERT_EQ(ReadOne(300), CHR_E_CORRUPT);
  ASSERT_EQ(rig_->Rewrite(1, Entries(300, 400)), CHR_OK);
  EXPECT_EQ(ReadOne(300), CHR_OK);
  EXPECT_EQ(ReadOne(401), CHR_E_CORRUPT) << "nobody gave it";
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  EXPECT_EQ(ReadOne(299), CHR_E_CORRUPT);
  EXPECT_EQ(ReadOne(400), CHR_OK);
  ASSERT_EQ(rig_->Rewrite(1, Entries(401, 512)), CHR_OK);
  ASSERT_EQ(rig_->Rewrite(1, Entries(100, 299)), CHR_OK);
  ExpectImage(1);
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  ExpectImage(1);
}

TEST_F(PackedTest, ADamagedBlockHidesNoOther) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_NO_FATAL_FAILURE(DamageBlock(1));
  ExpectDamage(1100, [](uint64_t index) { return index > 512 && index <= 1024; });
  ASSERT_EQ(rig_->Rewrite(1, Entries(700, 710)), CHR_OK);
  ExpectDamage(1100, [](uint64_t index) { return index > 512 && index <= 1024 && (index < 700 || index > 710); });
  // The host looks for the damage by bisection.
  const int64_t offset = model_[1].entries[600].base_offset;
  std::vector<LogEntry> got;
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, offset, 513, 1, 1, &got), CHR_OK);
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, offset, 514, 1, 1, &got), CHR_E_CORRUPT);
}

// The journal's oldest state tells of 600 entries; what came later is in the journal still.
TEST_F(PackedTest, AStartKeepsTheRestOfASealedSegmentWithADamagedBlock) {
  Options options = SmallOptions();
  options.journal_file_bytes = 4 << 20;
  options.segment_bytes = 300 << 10;
  options.tail_bytes_max = 0;
  Restart(options);
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 600, 250);
  Restart(options);
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  Append(1, 700, 250);
  AwaitFlusher();
  Append(1, 1);
  Hollow();
  ASSERT_NO_FATAL_FAILURE(DamageBlock(1));
  Restart(options);
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectDamage(1300, [](uint64_t index) { return index > 512 && index <= 1024; });
}

TEST_F(PackedTest, ASegmentWhoseEndWasDroppedMayEndInADamagedBlock) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  model_[1].entries.resize(600);
  Append(1, 50, 100, 9);
  ASSERT_NO_FATAL_FAILURE(DamageBlock(1));
  ASSERT_NO_FATAL_FAILURE(RestartWithoutJournal());
  ExpectDamage(650, [](uint64_t index) { return index > 512 && index <= 600; });
}

TEST_F(PackedTest, CompactionIsNoRepair) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  DamageBlock(0);
  EXPECT_EQ(rig_->Rewrite(1, Entries(600, 600)), CHR_E_CORRUPT) << "the old files are all that there is of entry 1";
  EXPECT_EQ(ReadOne(600), CHR_OK);
}

TEST_F(PackedTest, ALogThatBeginsInADamagedBlockOpens) {
  ASSERT_NO_FATAL_FAILURE(FillAndHollow());
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 100)), CHR_OK);
  FreeJournal();
  DamageBlock(0);
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  EXPECT_EQ(ReadOne(100), CHR_E_CORRUPT);
  EXPECT_EQ(ReadOne(513), CHR_OK);
}

// What is written while it is copied would be missing in the copy, which has its name after a crash.
TEST_F(PackedTest, ASegmentThatGrowsIsNeverCopied) {
  Options options = SmallOptions();
  options.segment_bytes = 8 << 20;
  options.journal_file_bytes = 4 << 20;
  options.tail_bytes_max = 0;
  Restart(options);
  ASSERT_TRUE(rig_->Open(1).ok());
  const auto append = [this](size_t count, size_t bytes) {
    Append(1, count, bytes);
    AwaitFlusher();
  };
  for (int i = 0; i < 9; ++i) append(1, 1 << 20);
  append(100, 20);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.back()}), CHR_OK);
  for (int i = 0; i < 33; ++i) append(2000, 20);  // worth packing
  const std::string growing = disk_->Files(".rix").back();
  ASSERT_NE(growing.find("-00000001.rix"), std::string::npos) << "it was rewritten once, and grows on";
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[1]}), CHR_OK);
  EXPECT_EQ(disk_->Files(".rix").back(), growing);
  EXPECT_EQ(disk_->Files(".rix").size(), 2u);
  ExpectImage(1);
}

}  // namespace
}  // namespace chronik_log_wal
