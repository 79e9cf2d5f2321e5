// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue describe`.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

int QueueDescribe(const Globals& globals, const std::string& group);

}  // namespace chronik::ctl
