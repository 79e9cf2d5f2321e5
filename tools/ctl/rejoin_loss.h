// SPDX-License-Identifier: Apache-2.0
// Finds the records that `cluster rejoin --keep-logs` would lose.
//
// The node will delete a log whose partition goes on elsewhere. That loses nothing unless a forced recovery has left
// the log out, which shows in the leader epochs that it skips.
#pragma once

#include <string>

#include "tools/ctl/offline_store.h"

namespace chronik::ctl {

// Asks the other brokers of `image`. Empty if nothing can be lost.
std::string LossOfRejoin(const Globals& globals, OfflineStore& store, const metadata::MetadataImage& image,
                         NodeId self);

}  // namespace chronik::ctl
