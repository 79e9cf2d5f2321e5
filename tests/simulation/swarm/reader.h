// SPDX-License-Identifier: Apache-2.0
// A consumer group that has stopped at an offset of one partition, and its oracle: whatever an operator then restores
// or recovers, and whatever a power cut takes, the group skips no record that exists, and reads none again.
#pragma once

#include <string>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

// Waits until the group's coordinator has taken the offset of partition 0.
void CommitOffset(Client& client, const std::string& group, const std::string& topic, Offset offset);
// The end of the log at its leader.
Offset AwaitEnd(Client& client, const model::PartitionRef& ref);

class Reader {
 public:
  // An offset beyond the end stands for records that the group has read, and that the accident will take.
  Reader(World& world, std::string topic, Offset offset);

  // `end` is where the partition goes on after the accident.
  void ExpectToGoOn(Offset end) const;
  // After the accident, the group reads up to `offset`. The loss must not set it back again, even by a restart.
  void ExpectToKeep(Offset offset);

 private:
  World& world_;
  const std::string group_;
  const std::string topic_;
  Offset offset_;
};

}  // namespace chronik::sim::swarm
