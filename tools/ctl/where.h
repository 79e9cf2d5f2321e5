// SPDX-License-Identifier: Apache-2.0
// Where a broker is found: from the options given, else from the configuration that the broker itself would use.
#pragma once

#include <string>
#include <utility>

#include "kernel/config/flags.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

inline constexpr const char* kNoBrokerHint =
    "is it running, and is --bootstrap or --config right? A secured node also turns clients away while it lacks a "
    "majority; see `chronikctl cluster health` on its machine";

// Whether --config, --data-dir or --admin is given.
bool NamesABroker(const Globals& globals);
// The command line of a chronikd with this configuration.
config::CommandLine BrokersCommandLine(const Globals& globals);

std::string DataDirectory(const Globals& globals);
// A path (it has a '/'), or host:port.
std::string AdminAddress(const Globals& globals);
// host:port[,host:port]. Asks the admin endpoint of a broker that is named by it or by its data directory.
// Chooses a listener with the protocol of --client-config; Failure(kUsage) if the broker has none.
std::string BootstrapServers(const Globals& globals);
// BootstrapServers, and whom they have to lead to.
std::pair<std::string, Destination> BootstrapWithDestination(const Globals& globals);
// For commands of the admin API: sets `remote` unless the broker is on this machine. Fails if the options name both a
// local broker and another cluster, or if the command concerns `one_broker` and none is chosen.
void ChooseAdminRoute(Globals& globals, bool one_broker = false);

}  // namespace chronik::ctl
