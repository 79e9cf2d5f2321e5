// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue list`.
#pragma once

#include "tools/ctl/command.h"

namespace chronik::ctl {

// Shows only the lag to a remote client that may not use the admin API.
int QueueList(const Globals& globals);

}  // namespace chronik::ctl
