// SPDX-License-Identifier: Apache-2.0
// Holds health against the clients: if they cannot write or read a partition for 15 seconds, every node has to say that
// the cluster is unhealthy.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "tests/simulation/brokers/inquiry.h"

namespace chronik::sim::swarm {

class HealthOracle {
 public:
  static constexpr std::chrono::seconds kOutageMax{15};

  explicit HealthOracle(brokers::Cluster& cluster) : cluster_(cluster), caller_(cluster) {}

  // A client's attempt has ended. `operation` is "write" or "read".
  void Note(GroupId group, const std::string& operation, bool succeeded);

 private:
  struct Outage {
    Instant since;
    Instant latest;
    Instant next_inquiry;
    std::map<size_t, int> healthy_in_a_row = {};  // by slot
  };

  brokers::Cluster& cluster_;
  brokers::Caller caller_;
  std::map<std::pair<GroupId, std::string>, std::shared_ptr<Outage>> outages_;
};

}  // namespace chronik::sim::swarm
