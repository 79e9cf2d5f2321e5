// SPDX-License-Identifier: Apache-2.0
// A range of a file as a read-only Buffer that is the page cache itself, so that reading it copies nothing.
//
// The pages are locked in memory. The bytes that a caller has checked are therefore the bytes that it sends later: the
// kernel cannot evict them and read the disk again, and a disk error fails the lock instead of raising SIGBUS.
#pragma once

#include <chronik/log_store.h>

#include <cstddef>
#include <cstdint>

#include "plugins/log_wal/file_system.h"

namespace chronik_log_wal {

// Empty if the range is small or near the file's end, cannot be read, or RLIMIT_MEMLOCK is used up; the caller then
// copies it. The range must never be overwritten or truncated. The file may be closed and removed.
Buffer MapLocked(int fd, uint64_t position, size_t size, Folios folios);

// Frees the disk space of the whole folios before `end`, which then read as zeros. Pages that a socket still refers to
// keep their bytes. An errno; ETXTBSY while one of those folios is mapped.
int PunchFolios(int fd, uint64_t end);

// The same for every byte before `end`. The folio at the edge is changed in place, so it must be clean, and the result
// is also ETXTBSY if it cannot be evicted: a socket may still be sending it, and would send zeros.
int PunchPrefix(int fd, uint64_t end);

// Where a slice of such a Buffer is in its file (LS-34). False for other bytes, and if descriptors were short.
bool LocateMapped(const chr_buf& bytes, chr_log_location* out);

}  // namespace chronik_log_wal
