// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/principal_mapper.h"

#include <re2/re2.h>
#include <unicase.h>

#include <algorithm>
#include <cstdlib>
#include <format>
#include <memory>
#include <utility>

namespace chronik::security {
namespace {

bool TakePrefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

void SkipBlanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

// Takes the text up to the next slash that is not escaped, and the slash.
std::optional<std::string> TakeUntilSlash(std::string_view& text) {
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] != '/') continue;
    std::string taken(text.substr(0, i));
    text.remove_prefix(i + 1);
    return taken;
  }
  return std::nullopt;
}

// Java writes a group as $1 and escapes with a backslash; RE2 writes it as \1. A group that the pattern lacks is text.
std::string RewriteOf(std::string_view replacement, int groups) {
  std::string rewrite;
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (replacement[i] == '\\') {
      rewrite.append(next == '\\' ? 2 : 1, replacement[++i]);  // TakeUntilSlash leaves no backslash at the end
    } else {
      rewrite += replacement[i] == '$' && next >= '0' && next <= '9' && next - '0' <= groups ? '\\' : replacement[i];
    }
  }
  return rewrite;
}

// Unicode's full mapping, as Java's toLowerCase and toUpperCase in the English locale.
std::string InCase(const std::string& name, bool lower) {
  size_t size = 0;
  const std::unique_ptr<uint8_t, void (*)(void*)> mapped(
      (lower ? u8_tolower : u8_toupper)(reinterpret_cast<const uint8_t*>(name.data()), name.size(), nullptr, nullptr,
                                        nullptr, &size),
      &std::free);
  return mapped ? std::string(mapped.get(), mapped.get() + size) : name;
}

}  // namespace

Result<PrincipalMapper::Rule> PrincipalMapper::TakeRule(std::string_view& text) {
  if (TakePrefix(text, "DEFAULT")) return Rule{};
  const Error malformed{
      ErrorCode::kConfig,
      "'" + std::string(text) + "' is not DEFAULT or RULE:pattern/replacement/ with an optional L or U"};
  if (!TakePrefix(text, "RULE:")) return malformed;
  const std::optional<std::string> pattern = TakeUntilSlash(text);
  const std::optional<std::string> replacement = TakeUntilSlash(text);
  if (!pattern || !replacement) return malformed;
  Rule rule;
  rule.pattern = std::make_shared<const RE2>("^(?:" + *pattern + ")$", RE2::Quiet);
  if (const RE2 alone(*pattern, RE2::Quiet); !alone.ok() || !rule.pattern->ok())
    return Error{ErrorCode::kConfig, std::format("the pattern '{}' is invalid: {}", *pattern, alone.error())};
  rule.rewrite = RewriteOf(*replacement, rule.pattern->NumberOfCapturingGroups());
  rule.letter_case = TakePrefix(text, "L") ? 'L' : TakePrefix(text, "U") ? 'U' : '\0';
  return rule;
}

Result<PrincipalMapper> PrincipalMapper::Parse(std::string_view rules) {
  PrincipalMapper mapper;
  do {
    SkipBlanks(rules);
    Result<Rule> rule = TakeRule(rules);
    if (!rule.ok()) return rule.error();
    mapper.rules_.push_back(*std::move(rule));
    SkipBlanks(rules);
  } while (TakePrefix(rules, ","));
  if (!rules.empty()) return Error{ErrorCode::kConfig, "a comma must precede '" + std::string(rules) + "'"};
  return mapper;
}

std::optional<std::string> PrincipalMapper::PrincipalOf(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    std::string name = subject;
    if (rule.pattern && !RE2::Extract(subject, *rule.pattern, rule.rewrite, &name)) continue;
    if (name.empty()) break;
    return "User:" + (rule.letter_case != 0 ? InCase(name, rule.letter_case == 'L') : name);
  }
  return std::nullopt;
}

}  // namespace chronik::security
