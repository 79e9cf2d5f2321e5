// SPDX-License-Identifier: Apache-2.0
// The cluster's right to write to its archive, as the metadata records it. kernel/archive/lease_watch.h has the rules.
#pragma once

#include <cstdint>

#include "kernel/base/ids.h"

namespace chronik::metadata {

// The groups before `next_group` touch the archive only from `term` on. Their objects then sort behind those of the
// branch that was taken over, and sweeps can tell the two apart.
struct TermFloor {
  Term term;
  GroupId next_group;

  Term For(GroupId group) const { return group < next_group ? term : Term{}; }
  friend bool operator==(const TermFloor&, const TermFloor&) = default;
};

struct ArchiveLease {
  uint64_t epoch = 0;  // grows with each renewal, and follows the clock in milliseconds since 1970
  uint64_t renewals = 0;
  TermFloor floor = {};
  // A backup and its original may have given the group ids from here on to different topics. It is the next id at the
  // last renewal before the first take-over.
  GroupId first_contested = {};

  // The object may belong to another topic, of the branch that was taken over.
  bool IsContested(GroupId group, Term term) const { return group >= first_contested && term < floor.For(group); }
  friend bool operator==(const ArchiveLease&, const ArchiveLease&) = default;
};

}  // namespace chronik::metadata
