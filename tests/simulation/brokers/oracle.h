// SPDX-License-Identifier: Apache-2.0
// Compares what brokers tell clients and operators with the state of the replicas themselves.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "tests/simulation/brokers/inquiry.h"

namespace chronik::sim::brokers {

class Oracle {
 public:
  explicit Oracle(Cluster& cluster) : c_(cluster), caller_(cluster) {}

  // At any time: every replica in a leader's ISR has that leader's first entry.
  void CheckInSync();
  // When `slot` has said that it is safe to stop: every group keeps a majority of voters that still have their disks.
  void CheckSafeToStop(size_t slot);

  // With a healed network: the serving brokers name the true leaders and ISRs, and report the same health, which is
  // good exactly if all brokers are up. Returns what is not so yet. Each call asks for the health that the next judges.
  std::string WhyViewsDiffer();
  // Empty once the balancer rests, with counts that are as even as `may_stay_uneven` demands. Call it repeatedly.
  std::string WhyUnbalanced(bool may_stay_uneven);

 private:
  std::string WhyViewsDiffer(const metadata::MetadataImage& image, const metadata::Partition& partition);
  std::string WhyHealthDiffers();
  const replica::Replica* ReplicaAt(size_t slot, GroupId group);

  Cluster& c_;
  std::optional<model::BalanceReport> balance_;
  Caller caller_;
  std::array<std::optional<std::string>, LinkNetwork::kSlotsMax> health_;  // the reasons, as text
};

}  // namespace chronik::sim::brokers
