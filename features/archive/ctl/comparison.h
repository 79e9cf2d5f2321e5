// SPDX-License-Identifier: Apache-2.0
// The part of `chronikctl archive verify` that compares the sink with the running cluster.
#pragma once

#include <json/value.h>

#include <string>

#include "features/archive/restore/catalog.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// Asks the broker that the options name. Adds "compared" and "pending" to `out`, and to its "problems" the partitions
// of which the cluster has uploaded more or less than the sink has. `topic` may be empty, for all.
void CompareWithCluster(const Globals& globals, sink::Sink& sink, const std::string& cluster_id,
                        const std::string& topic, Json::Value& out);
// One line that says how far the archive goes, from that `out` and its "newest_record".
std::string DescribeReach(const Json::Value& out);

}  // namespace chronik::ctl
