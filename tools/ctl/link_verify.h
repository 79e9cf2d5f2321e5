// SPDX-License-Identifier: Apache-2.0
// `chronikctl link verify`. It reads with librdkafka, so it shares no code with the copy.
#pragma once

#include <json/json.h>
#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// `link` is an element of /v1/links. Without `topics`, it compares all that are not promoted. kDamaged if one differs.
int VerifyLink(const Globals& globals, const Json::Value& link, const std::vector<std::string>& topics,
               const std::string& source_config);

}  // namespace chronik::ctl
