// SPDX-License-Identifier: Apache-2.0
// `chronikctl queue redrive`: sends the jobs of dead letters back to their partitions.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct RedriveOptions {
  bool execute = false;
  bool skip_unsendable = false;
};

// The position passes a letter only once its job is appended, or `skip_unsendable` applies to it.
int QueueRedrive(const Globals& globals, const std::string& group, const RedriveOptions& options);

}  // namespace chronik::ctl
