// SPDX-License-Identifier: Apache-2.0
// The health conditions of queues.
#pragma once

#include <array>

#include "kernel/model/condition.h"

namespace chronik::queues {

inline constexpr health::Condition kLettersFailing{
    "dead_letters_failing",
    health::Level::kWarning,
    "",
    "ChronikHealthWarning",
    "A share group cannot write to its dead-letter topic. The records wait, and use up its record locks.",
    "The message has the cause; see [dead letters](queues.md#dead-letters)."};

inline constexpr std::array kConditions = {kLettersFailing};

}  // namespace chronik::queues
