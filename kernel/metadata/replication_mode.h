// SPDX-License-Identifier: Apache-2.0
// How a cluster that spans datacenters replicates between them. docs/datacenters.md has the promises.
#pragma once

#include <cstdint>

namespace chronik::metadata {

// The numbers are stored.
enum class ReplicationMode : uint8_t {
  kAsync = 0,  // a partition's home datacenter has a majority of its voters
  kSync = 1,   // no datacenter has
};

constexpr const char* NameOf(ReplicationMode mode) { return mode == ReplicationMode::kSync ? "sync" : "async"; }

}  // namespace chronik::metadata
