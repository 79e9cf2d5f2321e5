// SPDX-License-Identifier: Apache-2.0
// Checks the JSON body of a request about something that has a "name".
#pragma once

#include <map>
#include <string>

#include "kernel/admin/http.h"
#include "kernel/admin/json.h"
#include "kernel/base/result.h"

namespace chronik::admin {

using BodyFields = std::map<std::string, Json::ValueType>;

// `fields` are optional. Numbers must not be negative, and arrays and objects hold strings.
Result<Json::Value> ParseNamedBody(const Request& request, BodyFields fields);

}  // namespace chronik::admin
