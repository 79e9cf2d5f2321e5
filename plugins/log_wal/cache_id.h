// SPDX-License-Identifier: Apache-2.0
// Names the page cache of a directory. A write that was not synced outlives its process, and is lost only with that
// cache: when the machine boots again, or the file system is mounted again.
#pragma once

#include <cstdint>
#include <string>

namespace chronik_log_wal {

// 0 if Linux does not tell.
uint64_t CacheIdOf(const std::string& directory);

}  // namespace chronik_log_wal
