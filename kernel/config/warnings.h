// SPDX-License-Identifier: Apache-2.0
// Finds settings that are valid but probably not what the operator meant. A warning must be harmless to ignore, or only
// repeat a risk that the operator has chosen in writing. Anything else is one of the hazards (hazards.h).
#pragma once

#include <string>
#include <vector>

#include "kernel/config/config.h"

namespace chronik::config {

// One line each, in the form of ProblemText.
std::vector<std::string> Warnings(const Config& config);

}  // namespace chronik::config
