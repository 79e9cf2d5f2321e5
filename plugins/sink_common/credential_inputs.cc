// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/credential_inputs.h"

#include <format>

#include <chronik/sdk/credential_inputs.h>

namespace chronik_sink_common {

using chronik::sdk::Error;

std::string OptionOrVariable(const chronik::sdk::Host& host, const char* option, const char* variable) {
  const std::string_view value = host.GetString(option);
  return value.empty() ? chronik::sdk::EnvironmentVariable(variable) : std::string(value);
}

std::string RequiredSetting(const chronik::sdk::Host& host, const char* option, const char* variable) {
  std::string value = OptionOrVariable(host, option, variable);
  if (value.empty()) {
    throw Error(CHR_E_CONFIG, std::format("credentials = \"{}\" needs the option {} or the environment variable {}",
                                          host.GetString("credentials"), option, variable));
  }
  return value;
}

}  // namespace chronik_sink_common
