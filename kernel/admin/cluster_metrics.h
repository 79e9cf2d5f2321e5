// SPDX-License-Identifier: Apache-2.0
// The gauges chronik_cluster_* and chronik_consumer_group_* (docs/metrics.md), derived from a status.
#pragma once

#include <vector>

#include "kernel/admin/status_source.h"
#include "kernel/host/metrics.h"

namespace chronik::admin {

// The limit on lag series, one for each pair of group and topic. Those with the most lag are exported.
inline constexpr size_t kLagSeriesMax = 2000;

std::vector<host::GaugeFamily> ClusterMetrics(const ClusterStatus& status);

}  // namespace chronik::admin
