// SPDX-License-Identifier: Apache-2.0
// The process_* metrics that Prometheus's client libraries export.
#pragma once

#include <vector>

#include "kernel/host/metrics.h"

namespace chronik::main {

// They are exported as long as the result is kept.
std::vector<host::ComputedGauge> ExportProcessMetrics(host::MetricsRegistry& registry);

}  // namespace chronik::main
