// SPDX-License-Identifier: Apache-2.0
// The commands that the features add to chronikctl. The feature NAME defines AddNAME in its folder ctl/.
#include "features/all.h"
#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

#define CHRONIK_DECLARE_COMMANDS(name) void Add##name(CLI::App* app, const LinePtr& line);
CHRONIK_FEATURES(CHRONIK_DECLARE_COMMANDS)
#undef CHRONIK_DECLARE_COMMANDS

void AddFeatureCommands(CLI::App* app, const LinePtr& line) {
#define CHRONIK_ADD_COMMANDS(name) Add##name(app, line);
  CHRONIK_FEATURES(CHRONIK_ADD_COMMANDS)
#undef CHRONIK_ADD_COMMANDS
}

}  // namespace chronik::ctl
