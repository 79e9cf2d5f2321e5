// SPDX-License-Identifier: Apache-2.0
// Tells a file from a copy of it. A rename, a change of owner, a new mount and another machine keep the id.
#pragma once

#include <cstdint>
#include <filesystem>

namespace chronik::main {

// A field is 0 if the file system lacks it, or may change it by itself.
struct FileId {
  uint64_t inode = 0;
  uint64_t birth_ns = 0;
};

// Both fields are 0 if the file cannot be examined.
FileId FileIdOf(const std::filesystem::path& path);

// Whether a field that both ids have differs.
bool IsOtherFile(const FileId& a, const FileId& b);

}  // namespace chronik::main
