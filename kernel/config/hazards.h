// SPDX-License-Identifier: Apache-2.0
// Configurations that are valid, but would lose or leak data without the operator having said so. A node does not start
// with one. Everything else still reads it, so that --print-config and the offline commands help with the repair.
#pragma once

#include <string>
#include <vector>

#include "kernel/config/config.h"

namespace chronik::config {

// Lines as ProblemText makes them. Each names the line to write.
std::vector<std::string> Hazards(const Config& config);

}  // namespace chronik::config
