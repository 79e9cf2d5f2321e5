// SPDX-License-Identifier: Apache-2.0
// The few file operations the store needs, behind an interface, so that tests and the simulator can fail, tear and
// forget them. Errors are errno values; 0 is success. Thread-safe as the system calls are.
#pragma once

#include <sys/uio.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "plugins/log_wal/bytes.h"

namespace chronik_log_wal {

inline bool IsFull(int error) { return error == ENOSPC || error == EDQUOT; }
// Nothing was done, for want of room or of descriptors: it can be tried again once there are some.
inline bool IsShortage(int error) { return IsFull(error) || error == EMFILE || error == ENFILE; }
// What a sync says is final, a full disk too: it tells of pages that are lost. Without a descriptor it did not begin.
inline int SyncError(int error) { return IsFull(error) ? EIO : error; }

// In which units a mapping reads what is not cached. Huge folios cost less per byte, but Linux reads two at a time,
// which is up to 4 MiB more than was asked for.
enum class Folios : uint8_t { kAny, kHuge };

class File {
 public:
  virtual ~File() = default;
  // All or an error; the vector is changed on the way.
  virtual int WriteAt(uint64_t position, std::vector<iovec>& parts) = 0;
  int WriteAt(uint64_t position, const void* data, size_t size) {
    std::vector<iovec> parts{{const_cast<void*>(data), size}};
    return WriteAt(position, parts);
  }
  // WriteAt for bytes that are synced next: the disk starts on each piece while the following one is copied.
  virtual int WriteEagerly(uint64_t position, std::vector<iovec>& parts) { return WriteAt(position, parts); }
  // WriteAt through the page cache, also for a file that otherwise bypasses it.
  virtual int WriteCached(uint64_t position, std::vector<iovec>& parts) { return WriteAt(position, parts); }
  // Reads exactly `size` bytes; ENODATA at the end of the file.
  virtual int ReadAt(uint64_t position, void* out, size_t size) = 0;
  // The same bytes without a copy, or none; see locked_mapping.h.
  virtual Buffer Map(uint64_t /*position*/, size_t /*size*/, Folios /*folios*/) { return {}; }
  // See PunchFolios and PunchPrefix in locked_mapping.h.
  virtual int FreePrefix(uint64_t /*end*/) { return EOPNOTSUPP; }
  virtual int ZeroPrefix(uint64_t /*end*/) { return EOPNOTSUPP; }
  // The file begins with so many bytes that take no space and read as zeros.
  virtual uint64_t LeadingHoleBytes() { return 0; }
  virtual int SyncData() = 0;  // fdatasync
  // Brings this part to the disk now, so that the next sync has less to do. Promises nothing by itself, but an error is
  // as final as one of a sync: that need not tell it again. Size 0: up to the end of the file.
  virtual int WriteBack(uint64_t /*position*/, uint64_t /*size*/) { return 0; }
  // Makes the file at least this long, with room on the disk, so that a write cannot meet a full one. Reads as zeros,
  // and costs less than writing them; the first write to each part costs more. EOPNOTSUPP: not on this filesystem.
  virtual int Allocate(uint64_t /*size*/) { return EOPNOTSUPP; }
  virtual int Truncate(uint64_t size) = 0;
  virtual int Size(uint64_t* out) = 0;
};
using FilePtr = std::shared_ptr<File>;

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual int Open(const std::string& path, bool create, FilePtr* out) = 0;
  // The same with `create`, for a descriptor that is only written, in whole blocks of kFrameAlign. It bypasses the page
  // cache where the filesystem supports that, which saves a copy and the memory for it.
  virtual int OpenUncached(const std::string& path, FilePtr* out) { return Open(path, true, out); }
  // The inode stays in memory as long as the result lives. Null if that cannot be done.
  virtual std::shared_ptr<void> Pin(const FilePtr& file) { return file; }
  virtual int SyncDirectory(const std::string& path) = 0;
  // Keeps it open, so that a sync of it needs no descriptor. Before any other thread uses this object.
  virtual int HoldDirectory(const std::string& /*path*/) { return 0; }
  // Asks that new files of a held directory be overwritten in place. True if an overwrite may need free space all the
  // same, as on ZFS or behind a snapshot.
  virtual bool AvoidCopyOnWrite(const std::string& /*directory*/) { return false; }
  virtual int MakeDirectory(const std::string& path) = 0;  // present already: 0
  virtual int Rename(const std::string& from, const std::string& to) = 0;
  virtual int Remove(const std::string& path) = 0;                                 // a file; absent: 0
  virtual int RemoveDirectory(const std::string& path) = 0;                        // with its files; absent: 0
  virtual int List(const std::string& path, std::vector<std::string>* names) = 0;  // sorted
  virtual int FreeBytes(const std::string& path, uint64_t* out) = 0;               // what we may still write there
  // Holds the directory against another process until this object ends. EWOULDBLOCK: taken.
  virtual int Lock(const std::string& path) = 0;
  // Of the locked directory. Changes whenever its page cache is lost, as at a reboot. 0: unknown.
  virtual uint64_t CacheId() = 0;
};

std::unique_ptr<FileSystem> MakePosixFileSystem();

}  // namespace chronik_log_wal
