// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue dead-letters` and `queue redrive`. The consumer group NAME.redrive keeps the position up to which a
// queue's letters have been sent back.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// With `all`, also the letters that have been sent back.
int QueueDeadLetters(const Globals& globals, const std::string& group, bool all);
int QueueRedrive(const Globals& globals, const std::string& group, bool execute);

}  // namespace chronik::ctl
