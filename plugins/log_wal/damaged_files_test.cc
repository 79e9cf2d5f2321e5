// SPDX-License-Identifier: Apache-2.0
// Goal: damage to any file stays with the group that it hits, is never read as data, and can be repaired; the start is
// refused only if the journal's own records are lost. Method: every kind of file, with every kind of fault.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

enum class FileKind : uint8_t { kJournal, kMark, kFirstLog, kLastLog, kIndex, kPackedLog, kPackedIndex, kCheckpoint };
enum class FileFault : uint8_t { kFlipped, kZeroed, kShort, kMissing, kUnreadable };
using DamagedFile = std::tuple<FileKind, FileFault>;

std::string NameOfDamagedFile(const testing::TestParamInfo<DamagedFile>& info) {
  const std::vector<std::string> kinds{"Journal", "Mark",      "FirstLog",    "LastLog",
                                       "Index",   "PackedLog", "PackedIndex", "Checkpoint"};
  const std::vector<std::string> faults{"Flipped", "Zeroed", "Short", "Missing", "Unreadable"};
  return kinds.at(static_cast<size_t>(std::get<0>(info.param))) +
         faults.at(static_cast<size_t>(std::get<1>(info.param)));
}

// Group 1 has files of every kind, and its last entry in the journal. Group 2 is a bystander.
class DamagedFilesFixture : public StoreTest {
 protected:
  void SetUp() override {
    Options eager = SmallOptions();
    eager.tail_bytes_max = 0;
    Boot(eager);
    for (const uint64_t id : {1, 2}) ASSERT_TRUE(rig_->Open(id).ok());
    for (int i = 0; i < 30; ++i) {
      Append(1, 1, 2000);
      AwaitFlusher();
    }
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[12]}), CHR_OK);  // packs the second segment
    ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, PayloadOf(1, 200))), CHR_OK);
    model_[1].checkpoint = PayloadOf(1, 200);
    Append(2, 3);
    FreeJournal();
    Reopen();
    while (Journal().size() > 1) std::this_thread::yield();
    Append(1, 1, 13'000);
    Append(2, 1);
    rig_.reset();
  }
  void Reopen() {
    rig_.reset();
    ASSERT_NO_FATAL_FAILURE(Boot(SmallOptions()));
    for (const uint64_t id : {1, 2}) {
      const Failure opened = rig_->Open(id, 0, false);
      ASSERT_TRUE(opened.ok()) << opened.message;
    }
  }
  std::vector<std::string> FilesOfVictim(const std::string& ending) {
    std::vector<std::string> files = disk_->Files("/groups/1-");
    std::erase_if(files, [&](const std::string& path) { return !path.ends_with(ending); });
    return files;
  }
  // Returns the entries of group 1 that fail with `failure`. All others must be right.
  std::vector<LogEntry> FailingEntries(chr_status failure) {
    std::vector<LogEntry> failing;
    for (const LogEntry& entry : model_[1].entries) {
      std::vector<LogEntry> read;
      const auto key = static_cast<int64_t>(entry.index);
      const chr_status status = rig_->Read(1, CHR_LOG_BY_INDEX, key, entry.index + 1, 0, 1, &read);
      if (status == failure) failing.push_back(entry);
      EXPECT_TRUE(status == failure || read == std::vector{entry}) << "entry " << entry.index << ": " << status;
    }
    return failing;
  }
  // As a replica does it.
  void RepairAndExpectAll(const std::vector<LogEntry>& failing) {
    ASSERT_EQ(rig_->Rewrite(1, failing), CHR_OK);
    Append(1, 1);
    ExpectImage(1);
    disk_->Crash();
    rig_.reset();
    disk_->Reboot();
    ASSERT_NO_FATAL_FAILURE(Reopen());
    for (const uint64_t id : {1, 2}) ExpectImage(id);
  }
};

class DamagedFilesTest : public DamagedFilesFixture, public testing::WithParamInterface<DamagedFile> {
 protected:
  static FileKind kind() { return std::get<0>(GetParam()); }
  static FileFault fault() { return std::get<1>(GetParam()); }

  std::string Path() {
    switch (kind()) {
      case FileKind::kJournal: return Journal().back();
      case FileKind::kMark: return "/data/journal/flushed";
      case FileKind::kFirstLog: return FilesOfVictim(".log").front();
      case FileKind::kLastLog: return FilesOfVictim(".log").back();
      case FileKind::kIndex: return FilesOfVictim(".rix").at(2);
      case FileKind::kPackedLog: return FilesOfVictim("-00000001.log").at(0);
      case FileKind::kPackedIndex: return FilesOfVictim("-00000001.rix").at(0);
      case FileKind::kCheckpoint: return FilesOfVictim("/checkpoint").at(0);
    }
    return {};
  }
  void Damage() {
    const std::string path = Path();
    std::string content = disk_->Content(path);
    const std::string large = model_[1].entries.back().payload;
    const size_t at = kind() == FileKind::kJournal ? content.find(large) + large.size() / 2 : content.size() / 3;
    switch (fault()) {
      case FileFault::kFlipped: return disk_->FlipBit(path, at);
      case FileFault::kZeroed: return disk_->Put(path, content.replace(at, 16, 16, '\0'));
      case FileFault::kShort: return disk_->Put(path, content.substr(0, at));
      case FileFault::kMissing: ASSERT_EQ(disk_->Mount()->Remove(path), 0); return;
      case FileFault::kUnreadable: return disk_->FailBlock(path, at);
    }
  }
  // The host judges whether it can do without a checkpoint.
  void ExpectNoCheckpointAndReplaceIt() {
    LogImage found;
    const chr_status status = rig_->ReadImage(1, &found);
    EXPECT_EQ(status, fault() == FileFault::kMissing      ? CHR_OK
                      : fault() == FileFault::kUnreadable ? CHR_E_IO
                                                          : CHR_E_CORRUPT);
    EXPECT_FALSE(found.checkpoint);
    ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, model_[1].checkpoint.value_or(""))), CHR_OK);
  }
};

INSTANTIATE_TEST_SUITE_P(EveryFile, DamagedFilesTest,
                         testing::Combine(testing::Values(FileKind::kJournal, FileKind::kMark, FileKind::kFirstLog,
                                                          FileKind::kLastLog, FileKind::kIndex, FileKind::kPackedLog,
                                                          FileKind::kPackedIndex, FileKind::kCheckpoint),
                                          testing::Values(FileFault::kFlipped, FileFault::kZeroed, FileFault::kShort,
                                                          FileFault::kMissing, FileFault::kUnreadable)),
                         NameOfDamagedFile);

TEST_P(DamagedFilesTest, SparesOtherGroupsAndIsRepaired) {
  Damage();
  if (kind() == FileKind::kJournal && (fault() == FileFault::kShort || fault() == FileFault::kMissing)) {
    EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT) << "votes of any group may be lost";
    return;
  }
  const bool reads_fail = fault() == FileFault::kUnreadable && kind() != FileKind::kJournal;
  std::vector<LogEntry> failing;
  for (int start = 0; start < 2; ++start) {  // the second one finds what the first has flushed
    ASSERT_NO_FATAL_FAILURE(Reopen());
    ExpectImage(2);
    failing = FailingEntries(reads_fail ? CHR_E_IO : CHR_E_CORRUPT);
    EXPECT_EQ(failing.empty(), kind() == FileKind::kMark || kind() == FileKind::kCheckpoint);
    while (Journal().size() > 1) std::this_thread::yield();
  }
  if (kind() == FileKind::kCheckpoint) ExpectNoCheckpointAndReplaceIt();
  RepairAndExpectAll(failing);
}

using LostSegmentTest = DamagedFilesFixture;

TEST_F(LostSegmentTest, EachSegmentIsRepairedAfterBothOfItsFilesWereLost) {
  for (size_t number = 0; number < 4; ++number) {
    SCOPED_TRACE(number);
    const std::string index = FilesOfVictim(".rix").at(number);
    for (const std::string& path : {index, index.substr(0, index.size() - 3) + "log"})
      ASSERT_EQ(disk_->Mount()->Remove(path), 0);
    ASSERT_NO_FATAL_FAILURE(Reopen());
    const std::vector<LogEntry> failing = FailingEntries(CHR_E_CORRUPT);
    EXPECT_FALSE(failing.empty());
    ASSERT_NO_FATAL_FAILURE(RepairAndExpectAll(failing));
    rig_.reset();
  }
}

TEST_F(LostSegmentTest, AGroupsWholeDirectoryIsRepaired) {
  const std::string checkpoint = FilesOfVictim("/checkpoint").at(0);
  ASSERT_EQ(disk_->Mount()->RemoveDirectory(checkpoint.substr(0, checkpoint.rfind('/'))), 0);
  model_[1].checkpoint.reset();
  ASSERT_NO_FATAL_FAILURE(Reopen());
  const std::vector<LogEntry> failing = FailingEntries(CHR_E_CORRUPT);
  EXPECT_EQ(failing.size(), 30U);
  RepairAndExpectAll(failing);
}

}  // namespace
}  // namespace chronik_log_wal
