// SPDX-License-Identifier: Apache-2.0
#include "tools/client/properties.h"

#include <iomanip>
#include <sstream>

#include "kernel/config/text.h"

namespace chronik::client {
namespace {

bool NextPropertyLine(std::istream& in, std::string& line, int& number) {
  if (!std::getline(in, line)) return false;
  if (line.ends_with('\r')) line.pop_back();
  ++number;
  return true;
}

bool IsContinued(const std::string& value) { return (value.size() - value.find_last_not_of('\\') - 1) % 2 == 1; }

std::string WithoutJavaEscapes(std::string_view value) {
  constexpr std::string_view kLetters = "tnrf";
  constexpr std::string_view kMeanings = "\t\n\r\f";
  std::string out;
  for (size_t i = 0; i < value.size(); ++i) {
    const bool escaped = value[i] == '\\' && i + 1 < value.size();
    const size_t letter = escaped ? kLetters.find(value[++i]) : std::string_view::npos;
    out += letter != std::string_view::npos ? kMeanings[letter] : value[i];
  }
  return out;
}

}  // namespace

std::vector<Property> ParseProperties(const std::string& text) {
  std::vector<Property> properties;
  std::istringstream in(text);
  int number = 0;
  for (std::string line; NextPropertyLine(in, line, number);) {
    const std::string_view content = config::Trim(line);
    if (content.empty() || content.starts_with('#') || content.starts_with('!')) continue;
    Property& property = properties.emplace_back();
    property.line = number;
    const size_t separator = line.find_first_of("=:");
    if (separator == std::string::npos || line.find('\0') != std::string::npos) continue;
    property.key = config::Trim(std::string_view(line).substr(0, separator));
    std::string value = property.literal = line.substr(separator + 1);
    // A password of librdkafka's may end in a backslash.
    const bool is_literal = property.key.ends_with(".password") || property.key == "sasl.oauthbearer.client.secret";
    while (!is_literal && IsContinued(value) && NextPropertyLine(in, line, number))
      value.replace(value.size() - 1, 1, config::Trim(line));
    property.java = WithoutJavaEscapes(config::Trim(value));
  }
  return properties;
}

std::map<std::string, std::string> JaasOptions(const std::string& config) {
  std::map<std::string, std::string> options;
  std::istringstream in(config);
  std::string login_module;
  std::string flag;
  in >> login_module >> flag;
  for (std::string key; std::getline(in, key, '=') && !in.eof();) {
    const int first = (in >> std::ws).peek();
    std::string value;
    in >> std::quoted(value, first == '\'' ? '\'' : '"');
    if (first != '"' && first != '\'' && value.ends_with(';')) value.pop_back();
    options.emplace(config::Trim(key), value);
  }
  return options;
}

}  // namespace chronik::client
