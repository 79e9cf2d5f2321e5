// SPDX-License-Identifier: Apache-2.0
// `chronikctl transaction`.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddTransactions(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
