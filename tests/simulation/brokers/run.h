// SPDX-License-Identifier: Apache-2.0
// One run of whole brokers: the cluster forms; faults for a while, under clients; then everything heals, the cluster
// must come to rest, the history must be whole, and all brokers must tell the truth about leaders and health.
#pragma once

#include "tests/simulation/run.h"

namespace chronik::sim::brokers {

RunResult Run(const RunOptions& options);

}  // namespace chronik::sim::brokers
