// SPDX-License-Identifier: Apache-2.0
// Which partition of a coordinator's topic serves a group id or a transactional id.
#pragma once

#include <cstddef>
#include <string>

#include "kernel/base/ids.h"

namespace chronik::coordinator {

// As in Kafka: abs(key.hashCode()) % count.
PartitionId PartitionOfKey(const std::string& key, size_t count);

}  // namespace chronik::coordinator
