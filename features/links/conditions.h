// SPDX-License-Identifier: Apache-2.0
// The health conditions of links.
#pragma once

#include <array>

#include "kernel/model/condition.h"

namespace chronik::link {

inline constexpr health::Condition kLinkStuck{
    "link_stuck",
    health::Level::kWarning,
    "link_source",
    "ChronikHealthWarning",
    "A link has failed for ten seconds to copy a partition, a topic, offsets or ACLs.",
    "The message has the cause; see [links](links.md#a-link-is-stuck)."};
inline constexpr health::Condition kLinkPaused{"link_paused",
                                               health::Level::kWarning,
                                               "",
                                               "ChronikHealthWarning",
                                               "An operator or a restore has paused a link, so its topics fall behind.",
                                               "Resume or promote it."};
inline constexpr health::Condition kLinkKeepsRecords{
    "link_keeps_records",
    health::Level::kWarning,
    "",
    "ChronikHealthWarning",
    "A link keeps records that its source has deleted or lost, and the copy grows.",
    "If they are not needed, run `link resume --accept-loss`; see [kept records](links.md#kept-records)."};
inline constexpr health::Condition kLinkMissedRecords{
    "link_missed_records",
    health::Level::kWarning,
    "",
    "ChronikHealthWarning",
    "The source has deleted records before a link could copy them, so the groups here never get them.",
    "Raise the source's retention or the link's rate, then run `link resume --accept-loss`; see "
    "[missed records](links.md#missed-records)."};

inline constexpr std::array kConditions = {kLinkStuck, kLinkPaused, kLinkKeepsRecords, kLinkMissedRecords};

}  // namespace chronik::link
