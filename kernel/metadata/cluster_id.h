// SPDX-License-Identifier: Apache-2.0
// A cluster's id is random, so that its nodes and its archive are never taken for another cluster's. Operators also
// choose ids, and copy them from one set-up to the next. A chosen id is therefore only the first part of the real one.
#pragma once

#include <string>
#include <string_view>

#include "kernel/metadata/cluster_version.h"

namespace chronik::metadata {

inline constexpr ClusterVersion kChosenIdVersion = 6;  // older nodes would show the whole id

// `chosen` may be empty, and `random` has no dot.
inline std::string NewClusterId(const std::string& chosen, const std::string& random) {
  return chosen.empty() ? random : chosen + '.' + random;
}

// chronikctl and links get the whole id, because they have to tell clusters apart.
inline std::string ClusterIdForClient(const std::string& id, std::string_view client_id) {
  return client_id == "chronikctl" || client_id == "chronik-link" ? id : id.substr(0, id.rfind('.'));
}

}  // namespace chronik::metadata
