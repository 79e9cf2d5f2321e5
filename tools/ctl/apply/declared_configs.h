// SPDX-License-Identifier: Apache-2.0
// The table `configs` of a topic or a group in a cluster file.
#pragma once

#include <string>

#include "tools/ctl/apply/plan.h"
#include "tools/ctl/configs.h"

namespace chronik::ctl {

std::string ExportConfigs(const ConfigValues& configs);
ConfigValues DeclaredConfigs(const Entry& entry);
// Validates and adds the step from `current` to the entry's configs. Only --prune resets those that the entry lacks.
void PlanConfigs(const Entry& entry, ConfigOwner owner, const std::string& object, const ConfigValues& current,
                 Plan& plan);

}  // namespace chronik::ctl
