// SPDX-License-Identifier: Apache-2.0
// `chronikctl broker` and `chronikctl group config`: the settings that change without a restart.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddBrokerConfigs(CLI::App* app, const LinePtr& line);
void AddGroupConfigs(CLI::App* groups, const LinePtr& line);

}  // namespace chronik::ctl
