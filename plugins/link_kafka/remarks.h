// SPDX-License-Identifier: Apache-2.0
// Tells the host about the parts of a source that cannot be read.
#pragma once

#include <chronik/sdk/guard.h>
#include <format>
#include <string>

#include "plugins/link_kafka/responses.h"

namespace chronik::link_kafka {

// A promotion waits for a problem, and not for a note.
enum class Severity : uint8_t { kNote, kProblem };

inline void Remark(const chr_link_listener& to, const std::string& text, Severity severity) {
  to.remark(to.ctx, sdk::ToStr(text), severity == Severity::kProblem ? 1 : 0);
}

inline bool Readable(const chr_link_listener& to, int16_t code, const std::string& subject,
                     Severity severity = Severity::kProblem) {
  if (code != 0) Remark(to, std::format("the source responds with {} for {}", ErrorName(code), subject), severity);
  return code == 0;
}

}  // namespace chronik::link_kafka
