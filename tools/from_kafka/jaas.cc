// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/jaas.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "kernel/base/ascii.h"
#include "tools/client/properties.h"

namespace chronik::from_kafka {
namespace {

// The length of the quoted text or the comment with which `text` begins. 0 if there is none, npos if it does not end.
size_t LengthOfOpaque(std::string_view text) {
  if (text.starts_with("//")) return std::min(text.find('\n'), text.size());
  if (text.starts_with("/*")) {
    const size_t end = text.find("*/", 2);
    return end == std::string_view::npos ? end : end + 2;
  }
  if (!text.starts_with('"') && !text.starts_with('\'')) return 0;
  for (size_t i = 1; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] == text.front()) return i + 1;
  }
  return std::string_view::npos;
}

void AddJaasEntry(const std::string& text, std::vector<JaasEntry>& entries) {
  std::string module;
  if (std::istringstream(text) >> module) entries.push_back({module, client::JaasOptions(text)});
}

}  // namespace

std::optional<JaasSections> ParseJaas(std::string_view text) {
  JaasSections sections;
  std::string section;
  std::string pending;
  while (!text.empty()) {
    const size_t opaque = LengthOfOpaque(text);
    if (opaque == std::string_view::npos) return std::nullopt;
    if (opaque > 0) {
      pending += text.starts_with('/') ? " " : text.substr(0, opaque);
    } else if (text.front() == '{') {
      section = Trim(std::exchange(pending, ""));
    } else if (text.front() == ';' || text.front() == '}') {
      AddJaasEntry(std::exchange(pending, ""), sections[section]);
      if (text.front() == '}') section.clear();
    } else {
      pending += text.front();
    }
    text.remove_prefix(std::max<size_t>(opaque, 1));
  }
  if (!section.empty()) return std::nullopt;
  AddJaasEntry(pending, sections[""]);
  return sections;
}

}  // namespace chronik::from_kafka
