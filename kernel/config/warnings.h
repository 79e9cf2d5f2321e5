// SPDX-License-Identifier: Apache-2.0
// Finds settings that are valid but probably not what the operator meant. They cannot be errors, because a config that
// a release started with must keep starting.
#pragma once

#include <string>
#include <vector>

#include "kernel/config/config.h"

namespace chronik::config {

// One line each, in the form of ProblemText.
std::vector<std::string> Warnings(const Config& config);

}  // namespace chronik::config
