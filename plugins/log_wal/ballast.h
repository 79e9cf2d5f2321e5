// SPDX-License-Identifier: Apache-2.0
// Space and inodes that the store holds back, so that it can begin a journal file on a full disk: a deletion has to be
// recorded before it frees anything. XFS, for one, refuses even a rename once the last few hundred KiB are in use.
// The ballast is lent for one such step and taken back at once, or segments would fill its place.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <string>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class Ballast {
 public:
  static constexpr size_t kInodes = 16;
  // A disk with less free space than this multiple of the ballast gets none.
  static constexpr uint64_t kFreeFactorMin = 16;

  // With no bytes it does nothing.
  Ballast(FileSystem& fs, const std::string& directory, uint64_t bytes)
      : fs_(fs), path_(directory + "/ballast"), bytes_(bytes) {}

  // Finds the ballast of an earlier run, or lays one where the file system allocates space without writing it.
  void Open();
  // Runs `step`, which returns an errno. While that tells of a full disk, runs it again with the space, then with one
  // of the inodes too. Calls may nest.
  int WithRoom(const std::function<int()>& step);
  // Takes back what is missing. False: the disk is too full for that.
  bool Refill();

 private:
  std::string InodePath(size_t number) const { return std::format("{}-{}", path_, number); }
  bool Lend();
  bool GiveUpInode();
  void EndLoan();
  int TakeSpace();
  int TakeInodes();

  FileSystem& fs_;
  const std::string path_;
  const uint64_t bytes_;
  std::atomic<bool> is_whole_{true};
  Mutex mutex_;
  FilePtr file_;  // null: there is no ballast
  size_t inodes_ = 0;
  size_t loans_ = 0;
};

}  // namespace chronik_log_wal
