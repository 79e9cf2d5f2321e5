// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cerrno>
#include <string>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

// Writes a small file of `directory` beside `path` and renames it, so that a power cut leaves the old content or the
// new. An errno.
inline int ReplaceFile(FileSystem& fs, const std::string& directory, const std::string& path,
                       const std::string& bytes) {
  FilePtr file;
  if (const int error = fs.Open(path + ".new", true, &file)) return error;
  if (const int error = file->Truncate(0)) return error;
  if (const int error = file->WriteAt(0, bytes.data(), bytes.size())) return error;
  if (file->SyncData() != 0) return EIO;  // ENOSPC too: the pages may be lost already
  if (const int error = fs.Rename(path + ".new", path)) return error;
  return fs.SyncDirectory(directory);
}

}  // namespace chronik_log_wal
