// SPDX-License-Identifier: Apache-2.0
// Goal: what older versions wrote stays readable. Method: testdata/v<n> was written by the build that fixed the format
// (and is never written again: a new version adds a directory); a store starts on a copy of it and must show the logs
// below. CHRONIK_WRITE_GOLDEN=<dir> writes such a directory.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "plugins/log_wal/store_rig.h"

namespace chronik_log_wal {
namespace {

Options GoldenOptions(int version) {
  Options options = version >= 3 ? BulkOptions() : SmallOptions();
  options.journal_file_bytes = 32 << 10;
  options.segment_bytes = 4 << 10;
  options.file_id_seed = 12345;
  return options;
}

// Every record type, segments and a checkpoint file; leaves the expected logs.
void WriteLogs(StoreRig& rig, std::map<uint64_t, LogImage>* logs) {
  const auto append = [&](uint64_t id, size_t count, size_t bytes, uint64_t term) {
    const auto entries = Continue((*logs)[id], count, bytes, term);
    ASSERT_EQ(rig.Wait(rig.Append(id, entries)), CHR_OK);
    (*logs)[id].Append(entries);
  };
  for (const uint64_t id : {1, 2, 3}) ASSERT_TRUE(rig.Open(id, id == 2 ? 1 : 0).ok());
  ASSERT_EQ(rig.Wait(rig.Checkpoint(1, "state at the start")), CHR_OK);
  (*logs)[1].checkpoint = "state at the start";
  for (int i = 0; i < 12; ++i) append(1, 2, 1500, 1);  // over several journal files and segments
  (*logs)[1].entries.resize(20);
  append(1, 3, 100, 2);  // replaces a suffix
  ASSERT_EQ(rig.Wait(rig.TruncatePrefix(1, 4)), CHR_OK);
  (*logs)[1].TruncatePrefix(4);
  append(2, 5, 40, 3);
  const chr_hard_state vote{4, 2, 5};
  ASSERT_EQ(rig.Wait(rig.Append(2, {}, &vote)), CHR_OK);
  (*logs)[2].term = 4, (*logs)[2].vote = 2, (*logs)[2].commit = 5;
  ASSERT_EQ(rig.Wait(rig.Reset(2, 100, 4, 1000)), CHR_OK);
  (*logs)[2].Reset(100, 4, 1000);
  append(2, 2, 70, 5);
  append(3, 1, 10, 1);
  rig.Close(2);
  ASSERT_TRUE(rig.Open(2, 0).ok());  // moves
  rig.Close(3);
  ASSERT_EQ(rig.Destroy(3), CHR_OK);
  logs->erase(3);
}

// What version 2 added: segments that were rewritten are packed.
void Compact(StoreRig& rig, LogImage& log) {
  std::vector<LogEntry> hollow;
  for (LogEntry& entry : log.entries) {
    if (entry.index % 3 == 0 || entry.index > 12) continue;  // a start finds later ones in the journal, as they were
    entry.payload = "hollow " + std::to_string(entry.index);
    hollow.push_back(entry);
  }
  ASSERT_EQ(rig.Rewrite(1, hollow), CHR_OK);
}

// Appends by reference, which are new in version 3, with a small one between them. Their group is new, so that the
// flusher has no reason to touch it.
void AppendBulk(StoreRig& rig, LogImage& log) {
  ASSERT_TRUE(rig.Open(4, 2).ok());
  for (const size_t bytes : {10, 700, 30, 600, 800}) {
    const auto entries = Continue(log, 2, bytes, 6);
    ASSERT_EQ(rig.Wait(rig.Append(4, entries)), CHR_OK);
    log.Append(entries);
  }
}

// Version 4: gaps in merged segments, in plain rows and in the journal.
void WriteGaps(StoreRig& rig, LogImage& log) {
  ASSERT_TRUE(rig.Open(5, 3).ok());
  std::vector<LogEntry> gaps;
  for (int i = 0; i < 6; ++i) {
    const auto entries = Continue(log, 4, 1100, 7);
    gaps.push_back(GapOver(entries.front(), entries.back()));
    log.Append({gaps.back()});
    ASSERT_EQ(rig.Wait(rig.Append(5, i < 5 ? entries : std::vector{gaps.back()})), CHR_OK);
    ASSERT_EQ(i == 4 ? rig.Rewrite(5, gaps) : CHR_OK, CHR_OK);
  }
}

void WriteDirectory(const FaultyDisk& disk, const std::string& directory) {
  for (const std::string& file : disk.Files("/data/")) {
    if (file.find("/free-") != std::string::npos) continue;
    const std::filesystem::path path = directory + file.substr(5);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path, std::ios::binary) << disk.Content(file);
  }
}

std::shared_ptr<FaultyDisk> ReadDirectory(const std::filesystem::path& directory) {
  auto disk = std::make_shared<FaultyDisk>(1);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (!entry.is_regular_file()) continue;
    std::ifstream in(entry.path(), std::ios::binary);
    std::ostringstream content;
    content << in.rdbuf();
    disk->Put("/data/" + std::filesystem::relative(entry.path(), directory).string(), content.str());
  }
  return disk;
}

class GoldenTest : public testing::TestWithParam<int> {};

TEST_P(GoldenTest, IsReadAndContinued) {
  std::map<uint64_t, LogImage> logs;
  auto fresh = std::make_shared<FaultyDisk>(1);
  {
    StoreRig rig(fresh, GoldenOptions(GetParam()));
    ASSERT_TRUE(rig.Start().ok());
    ASSERT_NO_FATAL_FAILURE(WriteLogs(rig, &logs));
    if (GetParam() >= 2) {
      ASSERT_NO_FATAL_FAILURE(Compact(rig, logs[1]));
    }
    if (GetParam() >= 3) {
      ASSERT_NO_FATAL_FAILURE(AppendBulk(rig, logs[4]));
    }
    if (GetParam() >= 4) {
      ASSERT_NO_FATAL_FAILURE(WriteGaps(rig, logs[5]));
    }
  }
  if (const char* directory = std::getenv("CHRONIK_WRITE_GOLDEN")) return WriteDirectory(*fresh, directory);
  const auto disk = ReadDirectory(std::filesystem::path(std::getenv("CHRONIK_SOURCE")) / "plugins/log_wal/testdata" /
                                  ("v" + std::to_string(GetParam())));
  ASSERT_GT(disk->Files("/data/").size(), 3u);
  // Each start finds what the one before has added to the old files, through the journal and by reference.
  for (int start = 0; start < 3; ++start) {
    SCOPED_TRACE("start " + std::to_string(start));
    StoreRig rig(disk, GoldenOptions(kFormatVersion));
    const Failure started = rig.Start();
    ASSERT_TRUE(started.ok()) << started.message;
    EXPECT_EQ(rig.Groups().size(), logs.size());
    for (auto& [id, wanted] : logs) {
      LogImage found;
      ASSERT_TRUE(rig.Open(id, 0, false).ok());
      ASSERT_EQ(rig.ReadImage(id, &found), CHR_OK);
      EXPECT_EQ(found, wanted) << Describe(found) << "\n" << Describe(wanted);
      for (const size_t bytes : {800, 30, 900, 700}) {
        const auto entries = Continue(wanted, 2, bytes, 8);
        ASSERT_EQ(rig.Wait(rig.Append(id, entries)), CHR_OK);
        wanted.Append(entries);
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Versions, GoldenTest, testing::Range(1, static_cast<int>(kFormatVersion) + 1));

}  // namespace
}  // namespace chronik_log_wal
