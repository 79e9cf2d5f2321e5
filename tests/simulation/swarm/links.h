// SPDX-License-Identifier: Apache-2.0
// A link among the swarm's faults.
#pragma once

#include "tests/simulation/swarm/traffic.h"
#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

void CreateLink(World& world);
// The copy catches up, and every replica has the source's batches.
void AuditLink(World& world);
// A restored link is paused, and goes on when it is resumed.
void AuditRestoredLink(World& world, Client& restored);
// The scene: a promotion among crashes, or a forced one after the source was truncated.
void Promotion(World& world, Traffic& traffic);

}  // namespace chronik::sim::swarm
