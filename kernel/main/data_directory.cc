// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/data_directory.h"

#include "kernel/base/log.h"

namespace chronik::main {

void MakeWritableIfRestored(const std::filesystem::path& data_dir) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::file_status identity = fs::status(data_dir / "identity.json", error);
  if (error || (identity.permissions() & fs::perms::owner_write) != fs::perms::none) return;
  CHRONIK_LOG(kInfo) << "the files in " << data_dir.string() << " are read-only; making them writable";
  std::error_code ignored;
  fs::permissions(data_dir, fs::perms::owner_write, fs::perm_options::add, ignored);
  fs::recursive_directory_iterator entry(data_dir, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (!entry->is_symlink(ignored)) fs::permissions(*entry, fs::perms::owner_write, fs::perm_options::add, ignored);
  }
}

}  // namespace chronik::main
