// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/credential_inputs.h"

#include <cstdlib>
#include <format>

#include "plugins/sink_common/redaction.h"
#include "plugins/sink_common/url.h"

#include <chronik/sdk/secret_file.h>

namespace chronik_sink_common {

using chronik::sdk::Error;

std::string EnvironmentVariable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

std::string OptionOrVariable(const chronik::sdk::Host& host, const char* option, const char* variable) {
  const std::string_view value = host.GetString(option);
  return value.empty() ? EnvironmentVariable(variable) : std::string(value);
}

std::string RequiredSetting(const chronik::sdk::Host& host, const char* option, const char* variable) {
  std::string value = OptionOrVariable(host, option, variable);
  if (value.empty()) {
    throw Error(CHR_E_CONFIG, std::format("credentials = \"{}\" needs the option {} or the environment variable {}",
                                          host.GetString("credentials"), option, variable));
  }
  return value;
}

std::string CheckedServiceUrl(const std::string& name, std::string url) {
  const std::optional<Url> parsed = ParseUrl(url);
  if (!parsed || parsed->has_user_info || parsed->has_query) {
    throw Error(CHR_E_CONFIG,
                std::format("{}: {} must be an http or https URL without user or query", name, QuoteUrl(url)));
  }
  while (url.ends_with('/')) url.pop_back();
  return url;
}

std::string ReadTokenFile(const std::string& path) { return chronik::sdk::ReadSecret("the token file", path); }

}  // namespace chronik_sink_common
