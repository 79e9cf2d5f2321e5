// SPDX-License-Identifier: Apache-2.0
// The phases of a topic that a link has created.
#pragma once

#include <cstdint>

namespace chronik::metadata {

enum class LinkPhase : uint8_t {
  kNone,  // no link has created the topic
  kCopying,
  kDraining,  // a promotion waits for the source's last records, and can still be cancelled
  kSealing,   // the leaders end the copy; there is no way back
  kPromoted,  // clients write
};

constexpr bool IsCopied(LinkPhase phase) { return phase == LinkPhase::kCopying || phase == LinkPhase::kDraining; }
constexpr bool IsReadOnly(LinkPhase phase) { return IsCopied(phase) || phase == LinkPhase::kSealing; }

}  // namespace chronik::metadata
