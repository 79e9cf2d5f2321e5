// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/listing.h"

#include <chronik/sdk/object_trailer.h>

namespace chronik_sink_common {

using chronik::sdk::ObjectTrailer;

void Listing::Add(const ListedObject& object) {
  constexpr size_t kWindowObjects = 10'000;
  if (object.bytes < ObjectTrailer::kSize || !chronik::sdk::IsSnapshotKey(object.key)) return;
  window_.emplace(object.key, object);
  KeepAtMost(kWindowObjects);
}

void Listing::KeepAtMost(size_t count) {
  for (; window_.size() > count; window_.erase(window_.begin())) {
    const ListedObject& first = window_.begin()->second;
    each_(first.key, first.bytes - ObjectTrailer::kSize, first.modified_ns);
  }
}

}  // namespace chronik_sink_common
