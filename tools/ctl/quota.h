// SPDX-License-Identifier: Apache-2.0
// `chronikctl quota`, over the Kafka protocol.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

struct QuotaOptions {
  std::map<std::string, std::optional<std::string>> entity;  // names by type; none for the default of a type
  std::vector<std::string> quotas;                           // KEY=VALUE, or KEY to delete it
};

// The value of KEY=VALUE; a byte rate may have a unit.
double QuotaValue(const std::string& quota);

int QuotaList(const Globals& globals);
int QuotaAlter(const Globals& globals, const QuotaOptions& options, bool remove);

}  // namespace chronik::ctl
