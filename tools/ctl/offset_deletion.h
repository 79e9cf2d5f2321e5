// SPDX-License-Identifier: Apache-2.0
// `chronikctl group delete-offsets`.
#pragma once

#include <string>

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

// Makes a consumer group or a share group forget a topic.
void DeleteOffsets(const Globals& globals, const std::string& group, const std::string& topic);

void AddOffsetDeletion(CLI::App* groups, const LinePtr& line);

}  // namespace chronik::ctl
