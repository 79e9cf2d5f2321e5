// SPDX-License-Identifier: Apache-2.0
// The end of a run with datacenters: the primary is destroyed or cut off while a producer writes, an operator fails
// over, the old nodes return, and the operator switches back. Checked:
//   - sync: no acknowledged record is lost, and three datacenters need no operator;
//   - async: only records that are younger than the lag shown to the operator are lost;
//   - every partition takes records again, and keeps them through the failback;
//   - the old nodes are refused until they have set their data aside.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/brokers/datacenters.h"
#include "tests/simulation/brokers/formation.h"

namespace chronik::sim::brokers {

class Disaster {
 public:
  Disaster(Cluster& cluster, Datacenters& datacenters, Formation::Until until)
      : c_(cluster), s_(cluster.scheduler()), datacenters_(datacenters), client_(cluster), until_(std::move(until)) {}

  // The cluster has settled.
  void Run();
  bool begun() const { return !lost_.empty(); }
  // The process of that slot has ended with exit code 78.
  void OnRefused(size_t slot);

 private:
  struct Ack {
    Instant time;
    Offset end;
  };

  bool CreateTopic();
  void Write();
  bool Wait(Duration duration);
  bool Strike();
  void AskToFailOver();
  bool SeesOnlySurvivors(const model::DatacentersReport& report) const;
  const replica::Replica* LeaderOf(GroupId group, size_t* slot);
  bool CheckKept(Instant acked_before);
  bool AwaitNewAcks();
  bool FailBack();

  Cluster& c_;
  Scheduler& s_;
  Datacenters& datacenters_;
  Caller client_;
  Formation::Until until_;
  std::string lost_;
  metadata::TopicPtr topic_;
  std::map<GroupId, std::vector<Ack>> acks_;
  bool writing_ = false;
  bool avoids_lost_ = false;            // the producer has been sent to the survivors
  std::optional<Instant> asked_;        // a failover is under way
  std::optional<Instant> safe_before_;  // by the lag that was shown first
  bool failed_over_ = false;
  std::set<size_t> refused_;
};

}  // namespace chronik::sim::brokers
