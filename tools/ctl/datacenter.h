// SPDX-License-Identifier: Apache-2.0
// chronikctl datacenter: the status of a stretched cluster, a planned switch, and a failover.
#pragma once

#include <string>

#include "tools/ctl/command.h"
#include "tools/ctl/waiting.h"

namespace chronik::ctl {

struct DatacenterOptions {
  std::string primary;
  bool accept_loss = false;
  Waiting waiting;
};

int DatacenterStatus(const Globals& globals, const DatacenterOptions& options);
int DatacenterSwitch(const Globals& globals, const DatacenterOptions& options);
int DatacenterFailover(const Globals& globals, const DatacenterOptions& options);

}  // namespace chronik::ctl
