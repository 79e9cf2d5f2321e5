// SPDX-License-Identifier: Apache-2.0
// `chronikctl link`: copies of topics from another cluster.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddLinks(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
