// SPDX-License-Identifier: Apache-2.0
// Streams groups have no commands of their own: those of `group` serve them, on Kafka too.
#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddStreams(CLI::App* /*app*/, const LinePtr& /*line*/) {}

}  // namespace chronik::ctl
