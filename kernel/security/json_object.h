// SPDX-License-Identifier: Apache-2.0
// Reads the JSON of tokens and key sets, which strangers may have written.
#pragma once

#include <json/value.h>

#include <string>
#include <string_view>

namespace chronik::security {

// Null unless the text is one object of limited depth, without repeated keys.
Json::Value ParseJsonObject(std::string_view text);

// Empty unless `object` is one, and its member is a string.
std::string StringMember(const Json::Value& object, const std::string& name);

}  // namespace chronik::security
