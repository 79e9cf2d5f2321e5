// SPDX-License-Identifier: Apache-2.0
// Reads and writes the markers of the archive's lease; archive/lease_watch.h says what they mean.
//
// A locked bucket refuses to overwrite or delete young objects, and in a versioned one a listing has to pass every key
// that was ever deleted below its prefix. So the markers are added to a page, a prefix that is deleted only when it is
// full and never used again. The root names the current page, and is listed only if that page has stopped growing.
// The page follows from the sink alone, so all copies of a cluster meet in the same one.
//
// An archive from before cluster version 4 has its markers in the root. That gets one for each page, for backups from
// that time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/archive/lease_watch.h"
#include "kernel/archive/sink/sink_client.h"
#include "kernel/metadata/archive_lease.h"

namespace chronik::controller {

// The client's thread only. Callbacks end with the client.
class LeaseMarkers {
 public:
  struct Listing {
    archive::LeaseMark newest;
    std::vector<std::string> keys;
    uint64_t page = 0;          // the highest
    metadata::TermFloor floor;  // beyond all objects
  };
  enum class Place : uint8_t { kAsBefore, kPage, kPageAndRoot };

  LeaseMarkers(sink::SinkClient& client, size_t page_size) : client_(client), page_size_(page_size) {}

  void List(const std::string& prefix, Callback<Result<Listing>> done);
  // Finds the newest marker; zero if there is none. The other methods go by the latest call.
  void Read(const std::string& cluster_id, Callback<Result<archive::LeaseMark>> done);
  void Write(archive::LeaseMark mark, Place place, Callback<Status> done);

  bool empty() const { return root_.keys.empty() && current_.keys.empty(); }

 private:
  void ReadRoot(Callback<Status> done);
  void ReadPages(const std::string& prefix, Callback<Status> done);
  void StoreInTurn(std::vector<std::string> keys, Callback<Status> done);

  sink::SinkClient& client_;
  const size_t page_size_;
  std::string cluster_id_;
  Listing root_;
  Listing current_;
  uint64_t page_ = 0;      // 0: the sink has none
  bool searched_ = false;  // for pages that the root does not name
};

}  // namespace chronik::controller
