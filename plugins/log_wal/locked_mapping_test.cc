// SPDX-License-Identifier: Apache-2.0
// Goal: large reads of committed entries copy nothing, and are checked like all others. Method: a store on the real
// disk.
#include "plugins/log_wal/locked_mapping.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>

#include "plugins/log_wal/store_rig.h"
#include "plugins/log_wal/zeros.h"

namespace chronik_log_wal {
namespace {

constexpr size_t kEntryBytes = 500'001;

class LockedMappingTest : public ::testing::Test {
 protected:
  // Sixteen entries in one segment, of which eight are committed.
  void SetUp() override {
    rlimit lockable{};
    if (::getrlimit(RLIMIT_MEMLOCK, &lockable) != 0 || lockable.rlim_cur < 4 * kEntryBytes)
      GTEST_SKIP() << "RLIMIT_MEMLOCK is too low";
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    Options options;
    options.directory = directory_;
    options.journal_file_bytes = 1 << 20;
    rig_ = std::make_unique<StoreRig>(MakePosixFileSystem(), options);
    ASSERT_TRUE(rig_->Start().ok());
    ASSERT_TRUE(rig_->Open(1).ok());
    for (uint64_t index = 1; index <= 16; ++index) {
      const chr_hard_state state{1, 0, std::min<uint64_t>(index, 8)};
      const std::vector<LogEntry> entries = Continue(log_, 1, kEntryBytes, 1);
      ASSERT_EQ(rig_->Wait(rig_->Append(1, entries, &state)), CHR_OK);
      log_.Append(entries);
    }
    ASSERT_EQ(rig_->group(1).segments.size(), 1U);
    segment_ = *rig_->group(1).segments.front();
  }
  void TearDown() override {
    rig_.reset();
    std::filesystem::remove_all(directory_);
  }

  bool IsMapped() const {
    std::ifstream maps("/proc/self/maps");
    const std::string name = std::filesystem::path(directory_).filename();
    for (std::string line; std::getline(maps, line);) {
      const bool is_pin = line.find(" ---p ") != std::string::npos;  // of an unsynced segment; it has no pages
      if (!is_pin && line.find(name) != std::string::npos) return true;
    }
    return false;
  }
  std::vector<Entry> ReadSegment(uint64_t index, uint64_t committed) {
    SegmentReader reader;
    std::vector<Entry> entries;
    reader.MapThrough(committed);
    EXPECT_EQ(reader.Open(rig_->store().fs(), segment_), 0);
    EXPECT_EQ(reader.ReadEntries(index, index + 2, 2 * kEntryBytes, 0, &entries), 0);
    return entries;
  }
  chr_status Read(int64_t index) {
    std::vector<LogEntry> entries;
    const chr_status status = rig_->Read(1, CHR_LOG_BY_INDEX, index, 17, kEntryBytes, 0, &entries);
    EXPECT_TRUE(status != CHR_OK || entries.at(0) == log_.entries.at(static_cast<size_t>(index - 1)));
    return status;
  }

  std::string directory_ = ::testing::TempDir() + "chronik-map-XXXXXX";
  std::unique_ptr<StoreRig> rig_;
  LogImage log_;
  Segment segment_;
};

TEST_F(LockedMappingTest, AMappingOutlivesItsFileAndEndsWithItsLastSlice) {
  Buffer payload = ReadSegment(3, 8).at(1).payload;
  std::filesystem::remove(segment_.path + ".log");
  EXPECT_TRUE(IsMapped());
  EXPECT_TRUE(std::string(payload.data(), payload.data() + payload.size()) == log_.entries[3].payload);
  payload = Buffer();
  EXPECT_FALSE(IsMapped());
}

TEST_F(LockedMappingTest, APrefixIsFreedOnlyOnceNothingIsMapped) {
  Buffer payload = ReadSegment(1, 8).at(0).payload;
  FilePtr log;
  ASSERT_EQ(rig_->store().fs().Open(segment_.path + ".log", false, &log), 0);
  EXPECT_EQ(log->FreePrefix(15 * kEntryBytes), ETXTBSY);
  payload = Buffer();
  const int freed = log->FreePrefix(15 * kEntryBytes);
  if (freed == EOPNOTSUPP) GTEST_SKIP() << "this file system has no holes";
  EXPECT_EQ(freed, 0);
  EXPECT_EQ(Read(1), CHR_E_CORRUPT);
  EXPECT_EQ(Read(16), CHR_OK);
}

TEST_F(LockedMappingTest, AMappingBehindThePrefixDoesNotKeepIt) {
  const Buffer payload = ReadSegment(7, 8).at(0).payload;
  FilePtr log;
  ASSERT_EQ(rig_->store().fs().Open(segment_.path + ".log", false, &log), 0);
  const int freed = log->FreePrefix(6 * kEntryBytes);
  if (freed == EOPNOTSUPP) GTEST_SKIP() << "this file system has no holes";
  EXPECT_EQ(freed, 0);
  EXPECT_EQ(log->ZeroPrefix(6 * kEntryBytes), ETXTBSY) << "the folio at the edge is mapped";
  EXPECT_EQ(Read(6), CHR_OK);
}

// A pipe refers to the file's pages as a socket does after sendfile.
TEST_F(LockedMappingTest, BytesThatAreStillBeingSentAreNeverZeroed) {
  constexpr size_t kSentBytes = 4096;
  FilePtr log;
  ASSERT_EQ(rig_->store().fs().Open(segment_.path + ".log", false, &log), 0);
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe(pipe.data()), 0);
  {
    const Buffer payload = ReadSegment(1, 8).at(0).payload;
    chr_log_location at{};
    ASSERT_TRUE(LocateMapped(payload.abi(), &at));
    auto position = static_cast<off_t>(at.position);
    ASSERT_EQ(::sendfile(pipe[1], at.fd, &position, kSentBytes), static_cast<ssize_t>(kSentBytes));
  }
  (void)log->ZeroPrefix(kEntryBytes);
  std::string sent(kSentBytes, '\0');
  EXPECT_EQ(::read(pipe[0], sent.data(), kSentBytes), static_cast<ssize_t>(kSentBytes));
  EXPECT_TRUE(log_.entries[0].payload.starts_with(sent));
  for (const int fd : pipe) ::close(fd);

  if (log->ZeroPrefix(kEntryBytes) != 0) GTEST_SKIP() << "this file system has no holes, or evicts no pages";
  EXPECT_TRUE(HasOnlyZeros(*log, 0, kEntryBytes));
  EXPECT_GT(log->LeadingHoleBytes(), 0U);
  EXPECT_EQ(Read(2), CHR_OK);
}

TEST_F(LockedMappingTest, AMappedPayloadIsLocatedInItsFileUntilItIsReleased) {
  Buffer payload = ReadSegment(3, 8).at(1).payload;
  chr_log_location at{};
  EXPECT_FALSE(LocateMapped(ReadSegment(8, 8).at(0).payload.abi(), &at));
  std::filesystem::remove(segment_.path + ".log");
  ASSERT_TRUE(LocateMapped(payload.abi(), &at));
  std::string in_file(kEntryBytes, '\0');
  ASSERT_EQ(::pread(at.fd, in_file.data(), kEntryBytes, static_cast<off_t>(at.position)), kEntryBytes);
  EXPECT_TRUE(in_file == log_.entries[3].payload);
  payload = Buffer();
  EXPECT_EQ(::pread(at.fd, in_file.data(), 1, 0), -1);
}

TEST_F(LockedMappingTest, MappingsKeepOnlyAShareOfTheDescriptors) {
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit room_for_two{64, usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &room_for_two), 0);
  std::vector<Buffer> payloads(3);
  for (Buffer& payload : payloads) payload = ReadSegment(3, 8).at(0).payload;
  chr_log_location at{};
  EXPECT_TRUE(LocateMapped(payloads[1].abi(), &at));
  EXPECT_FALSE(LocateMapped(payloads[2].abi(), &at));
  payloads.clear();
  EXPECT_TRUE(LocateMapped(ReadSegment(3, 8).at(0).payload.abi(), &at));
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
}

TEST_F(LockedMappingTest, WhatMayStillChangeIsCopied) {
  const std::vector<Entry> uncommitted = ReadSegment(8, 8);
  const std::vector<Entry> near_the_end = ReadSegment(14, 16);
  EXPECT_FALSE(IsMapped());
  for (int64_t index = 1; index <= 16; ++index) EXPECT_EQ(Read(index), CHR_OK);
}

TEST_F(LockedMappingTest, AFlippedByteAndAShortFileAreCorrupt) {
  std::fstream(segment_.path + ".log").seekp(2 * kEntryBytes + 7).put(static_cast<char>(~log_.entries[2].payload[7]));
  EXPECT_EQ(Read(2), CHR_OK);
  EXPECT_EQ(Read(3), CHR_E_CORRUPT);
  std::filesystem::resize_file(segment_.path + ".log", 4 * kEntryBytes + 10);
  EXPECT_EQ(Read(5), CHR_E_CORRUPT);
}

}  // namespace
}  // namespace chronik_log_wal
