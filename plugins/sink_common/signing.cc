// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/signing.h"

#include <chrono>
#include <format>
#include <sstream>

#include <chronik/sdk/curl_transfer.h>

namespace chronik_sink_common {

std::string HttpDateNow() {
  return std::format("{:%a, %d %b %Y %T} GMT", floor<std::chrono::seconds>(std::chrono::system_clock::now()));
}

std::map<std::string, std::string> CanonicalHeaders(const std::vector<std::string>& headers) {
  std::map<std::string, std::string> canonical;
  for (const std::string& header : headers) {
    const std::string name = chronik::sdk::LowerCase(header.substr(0, header.find(':')));
    std::string& value = canonical[name];
    std::istringstream words(header.substr(name.size() + 1));
    for (std::string word; words >> word;) value += (value.empty() ? "" : " ") + word;
  }
  return canonical;
}

}  // namespace chronik_sink_common
