// SPDX-License-Identifier: Apache-2.0
// The difference between two progresses of a share group. Its size follows what has changed, not what is unfinished.
//
//   change := crc32c:u32 start redelivered given_up count (gap run)* count (skip first end records)* backlog*
//
// Numbers are varints. The checksum is that of the progress before: a replica may replay a log from which compaction
// has removed only some of the changes that a later update replaces.
//
// The runs replace the state of their offsets; `gap` counts from the start, or from the run before. The second list
// alters backlogs: `skip` counts those that stay as they are, and the rest are signed differences. A backlog ends when
// its first offset reaches its end. The last list has the new backlogs.
#pragma once

#include <optional>

#include "kernel/base/wire.h"
#include "kernel/partition/entries/progress.h"

namespace chronik::share {

// `after` has no equal neighbours among its runs, and its last run is not one that has never been delivered.
void PutChange(WireWriter& out, const Progress& before, const Progress& after);
// `encoded` is a valid progress, whose snapshot the result keeps. No value: the change builds on another progress.
// Malformed input can yield invalid backlogs.
std::optional<Progress> TakeChange(WireReader& in, ByteView encoded);

}  // namespace chronik::share
