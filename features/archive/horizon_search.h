// SPDX-License-Identifier: Apache-2.0
// Finds the archive's horizon (kernel/archive/horizon.h) from the leaders' reports. Pure.
//
// A round notes the time and the end of each partition. Once the sink has all those ends, that time is the horizon.
// Producers can go on meanwhile, and the partitions need not be complete at the same moment.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "features/archive/messages.h"
#include "kernel/metadata/image.h"

namespace chronik::undelete {

class HorizonSearch {
 public:
  // The reports were asked for at `asked`. The sink has the image with `published_changes`. Returns the new horizon, if
  // a round has ended.
  std::optional<WallTime> Update(WallTime asked, const metadata::MetadataImage& image, uint64_t published_changes,
                                 const Reports& reports);
  // Names something that the present round waits for.
  std::string Awaited(const metadata::MetadataImage& image) const;

 private:
  struct Round {
    WallTime begun;
    uint64_t changes = 0;                    // of the image
    std::map<GroupId, Offset> awaited = {};  // their ends; the highest offset until a leader has reported
  };

  void NoteArchived(const metadata::MetadataImage& image, const Reports& reports);
  void Begin(WallTime now, const metadata::MetadataImage& image);
  std::optional<WallTime> Settle(const metadata::MetadataImage& image, uint64_t published_changes,
                                 const Reports& reports);

  std::map<GroupId, Offset> archived_;  // a new leader needs a listing before it knows this again
  std::optional<Round> round_;
};

}  // namespace chronik::undelete
