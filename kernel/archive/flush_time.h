// SPDX-License-Identifier: Apache-2.0
// The object that tells a restore when a flush last found the whole cluster archived. FORMAT.md has its bytes.
#pragma once

#include <string>
#include <string_view>

#include "kernel/archive/keys.h"
#include "kernel/metadata/cluster_version.h"

namespace chronik::archive {

inline constexpr metadata::ClusterVersion kFlushTimeVersion = 6;

inline std::string FlushTimeKey(std::string_view cluster_id) { return ClusterPrefix(cluster_id) + "flushed"; }

}  // namespace chronik::archive
