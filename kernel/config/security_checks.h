// SPDX-License-Identifier: Apache-2.0
// The rules between the security settings, the listeners and the plugins.
#pragma once

#include <string>
#include <vector>

#include "kernel/config/config.h"

namespace chronik::config {

// Lines as ProblemText makes them. The first tolerates keys that are absent because their values were refused.
std::vector<std::string> SecurityProblems(const Config& config);
std::vector<std::string> SecurityWarnings(const Config& config);

}  // namespace chronik::config
