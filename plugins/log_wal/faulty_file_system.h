// SPDX-License-Identifier: Apache-2.0
// A machine's disk for tests: what was written is in a page cache until it is synced, and a crash at a chosen operation
// keeps a random part of the rest, sector by sector. Also fails syncs, runs full, and rots.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

class FaultyDisk : public std::enable_shared_from_this<FaultyDisk> {
 public:
  static constexpr size_t kSectorBytes = 512;

  explicit FaultyDisk(uint32_t seed);  // with the directory /data
  // A view for one store; it fails with EIO once the machine has crashed, also after the reboot.
  std::unique_ptr<FileSystem> Mount();

  // Another disk with what a process would read now, all of it synced.
  std::shared_ptr<FaultyDisk> Copy() const;

  // The power goes at the n-th changing operation from now, in its middle. 0: never.
  void CrashAfter(uint64_t operations);
  void Crash();
  bool crashed() const;
  uint64_t operations() const;  // so far
  // How often a segment file lost its last descriptor with writes whose errors nobody had collected.
  uint64_t unchecked_closes() const;
  uint64_t reads() const;              // so far
  uint64_t bytes_read() const;         // so far
  void Reboot();                       // a random outcome of the crash becomes the disk
  void Disconnect();                   // what is mounted fails from now on; the page cache stays (kill -9)
  void TearSectors(uint64_t percent);  // of the sectors that a crash keeps, so many are half old, half new
  // Every sync of such files from now on; an empty name: none. As on Linux a part of what was to be synced gets to the
  // platter, the rest is in the page cache only, marked clean: no later sync writes it.
  void FailSync(const std::string& path_part);
  void FailNextSync(bool fails = true);          // of any file
  void FailReads(const std::string& path_part);  // of such files with EIO from now on; an empty name: none
  void FailBlock(const std::string& path,
                 uint64_t position);  // reads of its 4 KiB, with EIO, as long as the file lives
  void FailEveryNthRead(uint64_t n);  // with EIO; 0: none
  void LimitNames(size_t more);       // only so many more files and directories fit
  // After so many changing operations every open fails with EMFILE, and so does a sync of a directory that is not held.
  void TakeDescriptors(uint64_t after = 0);
  void GiveDescriptors();
  void FailNextWriteBack(int error);
  // One sector of the next sync is written to a random other place. Not seen before the page cache is gone.
  void MisdirectNextSync();
  void AwaitFailedSyncs(uint64_t count);  // until so many have failed
  void LimitBytes(uint64_t bytes);        // of all files together; 0: no limit
  // The disk is full for such files as soon as one is to grow beyond `bytes`. An empty name: for none.
  void LimitFiles(const std::string& path_part, uint64_t bytes);
  // The next write or sync of a file that was opened under such a name, or the next to open or remove one (or a
  // directory), waits until it is released.
  void HoldNextWrite(const std::string& path_part);
  void HoldNextSync(const std::string& path_part);
  void HoldNextOpen(const std::string& path_part);
  void HoldNextRemove(const std::string& path_part);
  void AwaitHeld();
  void Release();
  void ReleaseAndHoldNextSync(const std::string& path_part);  // before the released operation goes on
  void FlipBit(const std::string& path, uint64_t position);
  void Blank(const std::string& path, uint64_t position, uint64_t size);  // likewise, with zeros
  std::string FlipRandomBit();  // in some file, the larger the likelier; its path, or nothing if all are empty
  void Put(const std::string& path, const std::string& content);
  std::vector<std::string> Files(const std::string& part) const;
  std::string Content(const std::string& path) const;
  std::map<std::string, std::string> Snapshot() const;  // every file
  uint64_t BytesUsed(const std::string& directory = "") const;
  uint64_t BytesAllocated() const;  // so far, by files that grew without being written
  uint64_t BytesWritten() const;    // so far, counting every block of 4 KiB that a write touched
  struct Quirks {
    std::atomic<bool> refuses_segment_removal{false};
    std::atomic<bool> lacks_holes{false};
    std::atomic<bool> copies_on_write{false};       // an overwrite needs free space too
    std::atomic<uint64_t> free_bytes_for_names{0};  // making or renaming a file needs so much, as on XFS
  } quirks;
  std::atomic<uint64_t> uncached_segment_opens{0};

 private:
  friend class FaultyFile;
  friend class FaultyMount;
  struct Inode {
    std::string cache;
    std::string platter;
    std::set<uint64_t> dirty;  // sectors
    std::set<uint64_t> bad_blocks;
    bool directory = false;
    size_t descriptors = 0;
    bool written = false;  // since the last sync, or write-back of the whole file
  };
  using InodePtr = std::shared_ptr<Inode>;
  struct NameChange {
    std::string removed;
    std::string added;
    InodePtr inode;
  };

  // With `mutex_` held. EIO: the machine is dead. `*torn`: this very operation is the one that is cut.
  int Begin(uint64_t epoch, bool* torn);
  enum class Held : uint8_t { kWrite, kSync, kOpen, kRemove };
  void Hold(Held what, const std::string& path_part);
  void PassGate(std::unique_lock<std::mutex>& lock, Held what, const std::string& path);
  int Write(Inode& inode, uint64_t position, std::string bytes, uint64_t size_max);
  bool HasRoomFor(const NameChange& change) const;
  bool SyncFails(const std::string& path);
  void SyncInode(Inode& inode);
  void Misplace(const std::string& bytes);
  void KeepSector(Inode& inode, uint64_t sector);
  void FailSyncOf(Inode& inode);
  Inode* RandomFile(std::string* path);
  void Die();
  void Change(const NameChange& change);
  static std::string Parent(const std::string& path) { return path.substr(0, path.rfind('/')); }
  static void Apply(const NameChange& change, std::map<std::string, InodePtr>* names);

  mutable std::mutex mutex_;
  std::mt19937 random_;
  std::map<std::string, InodePtr> names_;
  std::map<std::string, InodePtr> platter_names_;
  std::map<std::string, std::vector<NameChange>> unsynced_changes_;  // by directory, in order
  std::string failing_;
  std::string unreadable_;
  uint64_t failing_read_period_ = 0;
  size_t names_max_ = SIZE_MAX;
  uint64_t descriptors_until_ = UINT64_MAX;  // operation
  int next_write_back_ = 0;
  uint64_t reads_ = 0;
  uint64_t bytes_read_ = 0;
  uint64_t unchecked_closes_ = 0;
  bool next_sync_fails_ = false;
  bool next_sync_misdirected_ = false;
  uint64_t torn_percent_ = 0;
  uint64_t failed_syncs_ = 0;
  std::condition_variable sync_failed_;
  enum class Gate : uint8_t { kOpen, kClosed, kReached };
  Gate gate_ = Gate::kOpen;
  uint64_t releases_ = 0;
  Held gate_is_for_ = Held::kWrite;
  std::string gate_for_;
  std::condition_variable gate_changed_;
  uint64_t operations_ = 0;
  uint64_t crash_at_ = 0;
  uint64_t limit_ = 0;
  uint64_t allocated_ = 0;
  uint64_t written_ = 0;
  struct FileLimit {
    std::string path_part;
    uint64_t bytes = 0;
  } file_limit_;
  uint64_t epoch_ = 1;
  uint64_t boot_id_ = 1;
  bool dead_ = false;
};

}  // namespace chronik_log_wal
