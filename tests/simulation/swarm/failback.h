// SPDX-License-Identifier: Apache-2.0
// A topic of the cluster comes back from the link's source, which has taken it over.
#pragma once

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

// The copy has the source's batches, no other batch is lost, and without faults only the new ones are fetched.
void FailBack(World& world);

}  // namespace chronik::sim::swarm
