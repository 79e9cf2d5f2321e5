// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/sas.h"

#include <curl/curl.h>

#include <memory>
#include <new>
#include <sstream>

namespace chronik_snapshot_azure {
namespace {

std::string PercentDecode(const std::string& text) {
  const std::unique_ptr<char, decltype(&curl_free)> decoded(
      curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), nullptr), &curl_free);
  if (!decoded) throw std::bad_alloc();
  return decoded.get();
}

}  // namespace

std::optional<Sas> ParseSas(const std::string& text) {
  // The Azure CLI prints a token in quotes.
  const bool quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
  std::string token = quoted ? text.substr(1, text.size() - 2) : text;
  if (const size_t mark = token.find('?'); mark != std::string::npos) token.erase(0, mark + 1);
  Sas sas;
  std::istringstream parameters(token);
  for (std::string parameter; std::getline(parameters, parameter, '&');) {
    const size_t end = parameter.find_first_not_of("abcdefghijklmnopqrstuvwxyz");
    if (end == 0 || end == std::string::npos || parameter[end] != '=') return std::nullopt;
    sas[parameter.substr(0, end)] = PercentDecode(parameter.substr(end + 1));
  }
  if (sas["sig"].empty()) return std::nullopt;
  return sas;
}

}  // namespace chronik_snapshot_azure
