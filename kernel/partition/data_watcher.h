// SPDX-License-Identifier: Apache-2.0
// Woken once when a partition gets more committed data; see PartitionReader::Watch and PublishedEnds::Watch.
#pragma once

namespace chronik::partition {

class DataWatcher {
 public:
  virtual ~DataWatcher() = default;
  virtual void OnData() = 0;  // on the partition's shard
};

}  // namespace chronik::partition
