// SPDX-License-Identifier: Apache-2.0
// `chronikctl link export`: the records that a promotion has left at the source.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "features/links/ctl/link_sides.h"

namespace chronik::ctl {

struct LeftBehind {
  uint64_t records = 0;
  std::string unread;  // the reason why there may be more
};

// Visits the source's committed records from `cut` on. It skips those that this cluster has at the same offset, as it
// does after a failback, or if a transaction was open at the cut.
LeftBehind VisitLeftBehind(const LinkSide& source, const LinkSide& here, const TopicPartition& partition, int64_t cut,
                           const std::function<void(const rd_kafka_message_t&)>& visit);

// Prints a JSON object for each record. Failure(kFailed), after all others, if some cannot be read.
int ExportLink(const Globals& globals, const LinkSelection& selection);

}  // namespace chronik::ctl
