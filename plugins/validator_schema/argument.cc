// SPDX-License-Identifier: Apache-2.0
#include "argument.h"

#include <algorithm>
#include <stdexcept>

namespace chronik_validator_schema {
namespace {

std::string_view Trim(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

Part ParsePart(std::string_view topic, std::string_view text) {
  constexpr std::string_view kFile = "file:";
  const size_t equals = text.find('=');
  const std::string_view side = Trim(text.substr(0, equals));
  if (side != "key" && side != "value")
    throw std::invalid_argument("expected key or value, alone or with =SUBJECT or =file:NAME, not '" +
                                std::string(text) + "'");
  if (equals == std::string_view::npos) return {side == "key", false, std::string(topic).append("-").append(side)};
  std::string_view name = Trim(text.substr(equals + 1));
  const bool from_file = name.starts_with(kFile);
  if (from_file) name.remove_prefix(kFile.size());
  if (name.empty()) throw std::invalid_argument("a name must follow '" + std::string(text) + "'");
  if (name.find('*') < name.size() - 1)
    throw std::invalid_argument("'*' is not at the end of '" + std::string(name) + "'");
  return {side == "key", from_file, std::string(name)};
}

}  // namespace

std::vector<Part> ParseArgument(std::string_view topic, std::string_view argument) {
  if (argument.empty()) argument = "value";
  std::vector<Part> parts;
  for (size_t begin = 0; begin <= argument.size();) {
    const size_t end = std::min(argument.find(',', begin), argument.size());
    Part part = ParsePart(topic, argument.substr(begin, end - begin));
    if (std::ranges::count(parts, part.is_key, &Part::is_key) > 0)
      throw std::invalid_argument(part.is_key ? "key is given twice" : "value is given twice");
    parts.push_back(std::move(part));
    begin = end + 1;
  }
  return parts;
}

}  // namespace chronik_validator_schema
