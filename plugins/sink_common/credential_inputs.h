// SPDX-License-Identifier: Apache-2.0
// Reads the inputs of credential providers: options, environment variables and token files.
#pragma once

#include <string>

#include <chronik/sdk/host.h>

namespace chronik_sink_common {

// Returns an empty string if the variable is not set.
std::string EnvironmentVariable(const std::string& name);

// Returns the option, or the variable if the option is empty.
std::string OptionOrVariable(const chronik::sdk::Host& host, const char* option, const char* variable);

// Like OptionOrVariable, but throws Error(CHR_E_CONFIG) if both are empty.
std::string RequiredSetting(const chronik::sdk::Host& host, const char* option, const char* variable);

// Checks that `url` is an http or https URL without user, password or query, and returns it without trailing slashes.
// Throws Error(CHR_E_CONFIG) that starts with `name`.
std::string CheckedServiceUrl(const std::string& name, std::string url);

// Returns the file's content without surrounding white space. Throws Error(CHR_E_CONFIG) if there is none.
std::string ReadTokenFile(const std::string& path);

}  // namespace chronik_sink_common
