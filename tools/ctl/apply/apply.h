// SPDX-License-Identifier: Apache-2.0
// `chronikctl export` and `apply`.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddApply(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
