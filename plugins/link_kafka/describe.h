// SPDX-License-Identifier: Apache-2.0
// Reads the source's topics, configs, group offsets and ACLs.
#pragma once

#include "plugins/link_kafka/source_cluster.h"

namespace chronik::link_kafka {

void DescribeSource(SourceCluster& source, uint32_t parts, const chr_link_listener& listener);

}  // namespace chronik::link_kafka
