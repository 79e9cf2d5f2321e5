// SPDX-License-Identifier: Apache-2.0
// Profiles: client configs that are known by a name.
#pragma once

#include <string>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// The settings of --client-config, else of --profile, else of $CHRONIKCTL_PROFILE; the defaults without any.
client::ClientConfig ChooseClientConfig(const std::string& file, std::string profile);
int ProfileList(const Globals& globals);

}  // namespace chronik::ctl
