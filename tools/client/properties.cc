// SPDX-License-Identifier: Apache-2.0
#include "tools/client/properties.h"

#include <unistr.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <iomanip>
#include <sstream>
#include <utility>

#include "kernel/base/ascii.h"
#include "kernel/base/utf8.h"

namespace chronik::client {
namespace {

std::istringstream PropertyLines(std::string text) {
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  return std::istringstream(text);
}

// Half of a surrogate pair becomes '?', as in Java.
void AppendUtf8(ucs4_t code, std::string& out) {
  std::array<uint8_t, 4> bytes{'?'};
  out.append(bytes.begin(), bytes.begin() + std::max(u8_uctomb(bytes.data(), code, bytes.size()), 1));
}

// Java reads properties as ISO-8859-1, and librdkafka's users write UTF-8. The line is returned as UTF-8.
bool NextPropertyLine(std::istream& in, std::string& line, int& number) {
  if (!std::getline(in, line)) return false;
  if (line.ends_with('\r')) line.pop_back();
  if (!IsUtf8(line)) {
    for (const char byte : std::exchange(line, {})) AppendUtf8(static_cast<uint8_t>(byte), line);
  }
  ++number;
  return true;
}

bool IsContinued(const std::string& value) { return (value.size() - value.find_last_not_of('\\') - 1) % 2 == 1; }

constexpr size_t kUnicodeEscapeSize = 6;

// The number in a leading \uXXXX, as which Java saves all but ASCII; 0 if there is none.
unsigned LeadingCodeUnit(std::string_view text) {
  if (!text.starts_with("\\u") || text.size() < kUnicodeEscapeSize) return 0;
  unsigned unit = 0;
  const char* const end = text.data() + kUnicodeEscapeSize;
  return std::from_chars(text.data() + 2, end, unit, 16).ptr == end ? unit : 0;
}

// Appends the character of a leading \uXXXX or surrogate pair as UTF-8, and returns the length of its escapes.
size_t AppendUnicodeEscape(std::string_view text, std::string& out) {
  unsigned code = LeadingCodeUnit(text);
  if (code == 0) return 0;
  const unsigned low = LeadingCodeUnit(text.substr(kUnicodeEscapeSize));
  const bool pair = (code & 0xFC00) == 0xD800 && (low & 0xFC00) == 0xDC00;
  if (pair) code = 0x10000 + ((code & 0x3FF) << 10) + (low & 0x3FF);
  AppendUtf8(code, out);
  return pair ? 2 * kUnicodeEscapeSize : kUnicodeEscapeSize;
}

}  // namespace

std::string WithoutJavaEscapes(std::string_view value) {
  constexpr std::string_view kLetters = "tnrf";
  constexpr std::string_view kMeanings = "\t\n\r\f";
  std::string out;
  for (size_t i = 0; i < value.size(); ++i) {
    if (const size_t length = AppendUnicodeEscape(value.substr(i), out); length > 0) {
      i += length - 1;
      continue;
    }
    const bool escaped = value[i] == '\\' && i + 1 < value.size();
    if (escaped && value[i + 1] == '\n') {  // the line goes on in the next
      i = std::min(value.find_first_not_of(" \t", i + 2), value.size()) - 1;
      continue;
    }
    const size_t letter = escaped ? kLetters.find(value[++i]) : std::string_view::npos;
    out += letter != std::string_view::npos ? kMeanings[letter] : value[i];
  }
  return out;
}

std::vector<Property> ParseJavaProperties(const std::string& text) {
  constexpr const char* kBlanks = " \t\f";
  std::vector<Property> properties;
  std::istringstream in = PropertyLines(text);
  int number = 0;
  for (std::string line; NextPropertyLine(in, line, number);) {
    line.erase(0, line.find_first_not_of(kBlanks));
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    const int first = number;
    for (std::string next; IsContinued(line) && NextPropertyLine(in, next, number);) line += '\n' + next;
    const size_t key_end = std::min(line.find_first_of("=: \t\f"), line.size());
    size_t value = line.find_first_not_of(kBlanks, key_end);
    if (value != std::string::npos && (line[value] == '=' || line[value] == ':')) ++value;
    const std::string literal(Trim(std::string_view(line).substr(std::min(value, line.size()))));
    properties.push_back({first, line.substr(0, key_end), literal, WithoutJavaEscapes(literal)});
  }
  return properties;
}

std::vector<Property> ParseProperties(const std::string& text) {
  std::vector<Property> properties;
  std::istringstream in = PropertyLines(text);
  int number = 0;
  for (std::string line; NextPropertyLine(in, line, number);) {
    const std::string_view content = Trim(line);
    if (content.empty() || content.starts_with('#') || content.starts_with('!')) continue;
    Property& property = properties.emplace_back();
    property.line = number;
    const size_t separator = line.find_first_of("=:");
    if (separator == std::string::npos || line.find('\0') != std::string::npos) continue;
    property.key = Trim(std::string_view(line).substr(0, separator));
    std::string value = property.literal = line.substr(separator + 1);
    // In `key = value` and `key: value`, the blanks belong to the separator.
    if (line[separator] == ':' || !line.substr(0, separator).ends_with(property.key))
      property.literal.erase(0, property.literal.find_first_not_of(" \t"));
    // A password of librdkafka's may end in a backslash.
    const bool is_literal = property.key.ends_with(".password") || property.key == "sasl.oauthbearer.client.secret";
    while (!is_literal && IsContinued(value) && NextPropertyLine(in, line, number))
      value.replace(value.size() - 1, 1, Trim(line));
    property.java = WithoutJavaEscapes(Trim(value));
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
    options[std::string(Trim(key))] = value;
  }
  return options;
}

}  // namespace chronik::client
