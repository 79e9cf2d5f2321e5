// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/credential_inputs.h"

#include <cstdlib>
#include <fstream>

#include "plugins/snapshot_s3/redaction.h"
#include "plugins/snapshot_s3/url.h"

namespace chronik_snapshot_s3 {

using chronik::sdk::Error;

std::string EnvironmentVariable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

std::string OptionOrVariable(const chronik::sdk::Host& host, const char* option, const char* variable) {
  const std::string_view value = host.GetString(option);
  return value.empty() ? EnvironmentVariable(variable) : std::string(value);
}

std::string CheckedServiceUrl(const std::string& name, std::string url) {
  const std::optional<Url> parsed = ParseUrl(url);
  if (!parsed || parsed->has_user_info || parsed->has_query) {
    throw Error(CHR_E_CONFIG, name + ": " + QuoteUrl(url) + " must be an http or https URL without user or query");
  }
  while (url.ends_with('/')) url.pop_back();
  return url;
}

std::string ReadTokenFile(const std::string& path) {
  constexpr size_t kTokenBytesMax = 64 << 10;
  constexpr const char* kWhiteSpace = " \t\r\n";
  std::ifstream file(path, std::ios::binary);
  std::string token(kTokenBytesMax + 1, '\0');
  file.read(token.data(), static_cast<std::streamsize>(token.size()));
  if (!file.is_open() || file.bad()) throw Error(CHR_E_CONFIG, "cannot read the token file " + path);
  token.resize(static_cast<size_t>(file.gcount()));
  if (token.size() > kTokenBytesMax) throw Error(CHR_E_CONFIG, "the token file " + path + " is larger than 64 KiB");
  const size_t begin = token.find_first_not_of(kWhiteSpace);
  if (begin == std::string::npos) throw Error(CHR_E_CONFIG, "the token file " + path + " is empty");
  return token.substr(begin, token.find_last_not_of(kWhiteSpace) - begin + 1);
}

}  // namespace chronik_snapshot_s3
