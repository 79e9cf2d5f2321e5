// SPDX-License-Identifier: Apache-2.0
// The body of a kLoss entry, and a partition's list of losses in its checkpoint.
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/log_loss.h"
#include "kernel/base/result.h"
#include "kernel/base/wire.h"
#include "kernel/metadata/cluster_version.h"

namespace chronik::partition {

inline constexpr metadata::ClusterVersion kLossEntryVersion = 6;

// version:u8 = 1, epoch:i32le, end:i64le.
Bytes EncodeLoss(const LogLoss& loss);
// kCorrupt, kUnsupportedVersion.
Result<LogLoss> DecodeLoss(ByteView body);

// count:u32le (epoch:i32le end:i64le)*
void PutLosses(WireWriter& out, const LogLosses& losses);
LogLosses TakeLosses(WireReader& in);

// Ignores a loss that is in the list, and drops the oldest one of a full list.
void AddLoss(LogLosses& losses, const LogLoss& loss);

}  // namespace chronik::partition
