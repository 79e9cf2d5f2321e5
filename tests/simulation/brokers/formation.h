// SPDX-License-Identifier: Apache-2.0
// How a simulated cluster comes to be: its nodes start in any order, and one of them may already hold data.
#pragma once

#include <functional>
#include <string>

#include "tests/simulation/brokers/inquiry.h"
#include "tests/simulation/run.h"

namespace chronik::sim::brokers {

class Formation {
 public:
  // Runs the simulation until the condition holds; otherwise the condition says why not, and the result is false.
  using Until = std::function<bool(const std::function<bool(std::string* why)>&)>;

  Formation(Cluster& cluster, Until until)
      : c_(cluster), s_(cluster.scheduler()), caller_(cluster), until_(std::move(until)) {}

  // Returns whether the cluster has settled.
  bool Run(Origin origin);

 private:
  bool RunAlone();
  void StartInAnyOrder(bool with_crashes);
  void StartOldNodeLate();
  bool MendSplit();
  bool OldNodeServesItsData(std::string* why);

  Cluster& c_;
  Scheduler& s_;
  Caller caller_;
  Until until_;
  std::string cluster_id_;  // of the node that ran alone
  bool split_reported_ = false;
};

}  // namespace chronik::sim::brokers
