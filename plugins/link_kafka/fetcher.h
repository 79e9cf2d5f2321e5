// SPDX-License-Identifier: Apache-2.0
// Fetches as a consumer that reads uncommitted. A route is the id of a leader. Each Fetch has the epoch of the last
// copied batch, so the source itself tells whether its log still continues the copy (KIP-595).
#pragma once

#include <string>
#include <vector>

#include "plugins/link_kafka/source_cluster.h"

namespace chronik::link_kafka {

class Fetcher {
 public:
  explicit Fetcher(SourceCluster& source) : source_(source) {}

  // One outcome for each position.
  std::vector<Outcome> Fetch(const chr_link_fetch& fetch);

 private:
  struct Item {
    const chr_link_position* position;
    std::string topic;
    int32_t leader_epoch;
    Outcome* outcome;
  };

  void ReadRecords(const chr_link_fetch& fetch, const std::vector<Item>& items);
  void ListOffsets(int32_t route, const std::vector<Item>& items, int64_t timestamp, int64_t Outcome::* bound);

  SourceCluster& source_;
  bool stale_ = true;  // an error has cast doubt on the topology
};

}  // namespace chronik::link_kafka
