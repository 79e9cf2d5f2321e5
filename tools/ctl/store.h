// SPDX-License-Identifier: Apache-2.0
// chronikctl store: the log stores of one broker.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddStores(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
