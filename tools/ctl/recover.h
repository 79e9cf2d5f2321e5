// SPDX-License-Identifier: Apache-2.0
// `chronikctl partitions recover` and `cluster recover-metadata`: the way out when a majority of disks is lost. Each
// returns the exit code.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct RecoverOptions {
  std::string topic;                 // empty: all
  std::optional<int32_t> partition;  // none: all that have a replica there and no leader
  bool accept_loss = false;
  bool keep_logs = false;
};
int RecoverPartitions(const Globals& globals, const RecoverOptions& options);
// For a data directory that was found to be an old copy. With accept_loss it is kept, else set aside.
int Rejoin(const Globals& globals, const RecoverOptions& options);
// For a data directory that another one has replaced.
int RejoinWithLogs(const Globals& globals, bool accept_loss);
int RecoverMetadata(const Globals& globals, const RecoverOptions& options);

}  // namespace chronik::ctl
