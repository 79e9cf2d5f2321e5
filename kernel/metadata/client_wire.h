// SPDX-License-Identifier: Apache-2.0
// The encoding of ClientCommands, in the log and in snapshots: a u8 for the kind of command, then its fields.
#pragma once

#include "kernel/base/result.h"
#include "kernel/base/wire.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::metadata {

inline constexpr size_t kMaxValuesPerEntry = 64;

void PutClientCommand(WireWriter* out, const ClientCommand& command);
// Fails the reader if a value is out of bounds.
ClientCommand TakeClientCommand(WireReader* in);

// kInvalidArgument if TakeClientCommand would refuse the command. A replica stops at an entry that it cannot decode, so
// no such command may be proposed.
Status CheckStorable(const ClientCommand& command);

}  // namespace chronik::metadata
