// SPDX-License-Identifier: Apache-2.0
// The part of --check-config that reads files.
#pragma once

#include <string>
#include <vector>

#include "kernel/main/setup.h"

namespace chronik::main {

// One line for each file that would stop the start, or make the node unhealthy.
std::vector<std::string> FileProblems(const Setup& setup);

}  // namespace chronik::main
