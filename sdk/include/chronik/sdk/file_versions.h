// SPDX-License-Identifier: Apache-2.0
// Tells whether files were replaced or changed.
#pragma once

#include <sys/stat.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

using FileVersions = std::vector<std::array<int64_t, 5>>;  // all zero: the file is absent

// Call it before reading the files, so that a change during the reading is seen next time.
inline FileVersions VersionsOf(const std::vector<std::string>& files) {
  FileVersions versions;
  for (const std::string& file : files) {
    struct stat at{};
    if (!file.empty()) (void)::stat(file.c_str(), &at);
    versions.push_back({static_cast<int64_t>(at.st_dev), static_cast<int64_t>(at.st_ino), at.st_size, at.st_ctim.tv_sec,
                        at.st_ctim.tv_nsec});
  }
  return versions;
}

CHRONIK_SDK_END
