// SPDX-License-Identifier: Apache-2.0
// `chronikctl cluster upgrade`. Each function returns the exit code.
#pragma once

#include "tools/ctl/command.h"

namespace chronik::ctl {

int UpgradeStatus(const Globals& globals);
int UpgradeFinalize(const Globals& globals);

}  // namespace chronik::ctl
