// SPDX-License-Identifier: Apache-2.0
// The health conditions of topic policies.
#pragma once

#include <array>

#include "kernel/model/condition.h"

namespace chronik::policies {

inline constexpr health::Condition kPolicyTrouble{
    "policy_trouble",
    health::Level::kWarning,
    "topic_policy",
    "ChronikHealthWarning",
    "The topic policy has failed, or cannot read its rules and keeps the previous ones.",
    "The message has the cause; see [rules](rules.md)."};

inline constexpr std::array kConditions = {kPolicyTrouble};

}  // namespace chronik::policies
