// SPDX-License-Identifier: Apache-2.0
// One run of the swarm: chaos, and then the scenes of its features in a random order. After each part every replica is
// read, and the archive has to be complete.
//
// Reader's order: features.h, ledger.h, world.h, traffic.h, chaos.h, scenes.h.
#pragma once

#include "tests/simulation/run.h"

namespace chronik::sim::swarm {

RunResult Run(const RunOptions& options);

}  // namespace chronik::sim::swarm
