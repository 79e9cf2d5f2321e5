// SPDX-License-Identifier: Apache-2.0
// A row of the table of health conditions. The kernel has its rows in health/conditions.h, and features add theirs.
#pragma once

#include <cstdint>
#include <string_view>

namespace chronik::health {

enum class Level : uint8_t {
  kFault,    // the cluster is unhealthy
  kWarning,  // it may be intended
  kStop,     // only safe-to-stop reports it
};

struct Condition {
  const char* kind;
  Level level;
  std::string_view plugin;  // the kind of plugin that it watches, if any
  std::string_view alert;
  const char* meaning;
  const char* action;
};

}  // namespace chronik::health
