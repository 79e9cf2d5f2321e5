// SPDX-License-Identifier: Apache-2.0
// The one list of features. chronikd, chronikctl and the build read it; the folder of each is its name in snake case.
#pragma once

#define CHRONIK_FEATURES(X) \
  X(Links)                  \
  X(Queues)                 \
  X(Streams) X(Telemetry) X(Diagnostics) X(Validators) X(Policies) X(Balancer) X(Datacenters) X(Archive) X(StatusPage)
