// SPDX-License-Identifier: Apache-2.0
// `chronikctl config show` and `support-bundle`. Each function returns the exit code.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

int ConfigShow(const Globals& globals, bool with_defaults);
// Writes a new file, or to standard output if `path` is empty.
int SupportBundle(const Globals& globals, const std::string& path);

}  // namespace chronik::ctl
