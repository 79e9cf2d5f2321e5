// SPDX-License-Identifier: Apache-2.0
// Compares the group offsets of a link's source with those here.
#pragma once

#include <json/json.h>

#include <cstdint>
#include <map>

#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// Looks at the partitions in `source_ends`, and leaves out groups that have moved. A running link
// has `within_s` seconds to copy an offset. Returns `equal_offsets`, `differences` and `moved`.
Json::Value CompareGroupOffsets(const Globals& source, const Globals& here, Json::Value link,
                                const std::map<TopicPartition, int64_t>& source_ends, int within_s);

}  // namespace chronik::ctl
