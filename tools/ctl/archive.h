// SPDX-License-Identifier: Apache-2.0
// chronikctl archive ...
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct ArchiveOptions {
  std::string cluster;  // empty: the only one in the sink
  std::string topic;    // empty: all
  bool exports = false;
  bool drops = false;
};

// These ask a broker.
int ArchiveTakeOver(const Globals& globals);
int ArchiveStatus(const Globals& globals, const ArchiveOptions& options);
// These read the sink, and need no broker.
int ArchiveList(const Globals& globals, const ArchiveOptions& options);
int ArchiveSetAside(const Globals& globals, const ArchiveOptions& options);
int ArchiveVerify(const Globals& globals, const ArchiveOptions& options);

}  // namespace chronik::ctl
