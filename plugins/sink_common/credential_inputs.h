// SPDX-License-Identifier: Apache-2.0
// Reads the inputs of credential providers: options and environment variables.
#pragma once

#include <string>

#include <chronik/sdk/host.h>

namespace chronik_sink_common {

// Returns the option, or the variable if the option is empty.
std::string OptionOrVariable(const chronik::sdk::Host& host, const char* option, const char* variable);

// Like OptionOrVariable, but throws Error(CHR_E_CONFIG) if both are empty.
std::string RequiredSetting(const chronik::sdk::Host& host, const char* option, const char* variable);

}  // namespace chronik_sink_common
