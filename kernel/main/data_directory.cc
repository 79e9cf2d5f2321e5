// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/data_directory.h"

#include "kernel/base/log.h"

namespace chronik::main {

void MakeWritableIfRestored(const std::filesystem::path& directory, const char* sample) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::file_status status = fs::status(directory / sample, error);
  if (error || (status.permissions() & fs::perms::owner_write) != fs::perms::none) return;
  CHRONIK_LOG(kInfo) << "the files in " << directory.string() << " are read-only; making them writable";
  std::error_code ignored;
  fs::permissions(directory, fs::perms::owner_write, fs::perm_options::add, ignored);
  fs::recursive_directory_iterator entry(directory, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (!entry->is_symlink(ignored)) fs::permissions(*entry, fs::perms::owner_write, fs::perm_options::add, ignored);
  }
}

}  // namespace chronik::main
