// SPDX-License-Identifier: Apache-2.0
// The command line of `chronikctl queue`.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddQueues(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
