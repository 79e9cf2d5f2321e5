// SPDX-License-Identifier: Apache-2.0
// Holds what the file system refuses to remove for now, such as the hidden file that NFS and FUSE keep for a reader.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/host_view.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

// Whether a removal has failed for a reason that says nothing of the disk's health.
inline bool IsRefusal(int error) {
  return error == ENOTEMPTY || error == EEXIST || error == EISDIR || error == EBUSY || error == EPERM ||
         error == EACCES;
}

// Thread-safe. Calls return an errno.
class Trash {
 public:
  Trash(FileSystem& fs, const HostView& host, std::string root) : fs_(fs), host_(host), root_(std::move(root)) {}

  // Moves a group's directory to where a start does not take it for a log. EBUSY: that is refused too.
  int AddDirectory(const std::string& path, int refusal);
  // The segment stays where it is, so a start must be able to tell that it is obsolete.
  void AddSegment(const std::string& path, int refusal);
  // Tries all again, and also the directories of earlier runs.
  int Empty();

 private:
  void Warn(const std::string& path, int refusal) const;

  FileSystem& fs_;
  const HostView& host_;
  const std::string root_;
  Mutex mutex_;
  std::set<std::string> segments_;
};

}  // namespace chronik_log_wal
