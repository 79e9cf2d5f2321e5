// SPDX-License-Identifier: Apache-2.0
// Drives link::Planner for one link, while this node leads the metadata. Shard 0 only.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "features/links/exchange.h"
#include "features/links/pure/planner.h"
#include "kernel/base/cancellable.h"
#include "kernel/controller/controller.h"

namespace chronik::linking {

// Keeps the first few of each list, and makes them safe to print.
link::Remarks Abridged(link::Remarks remarks, size_t lines_max);

// The settings of a topic without configs.
metadata::TopicSettings DefaultsOf(const controller::Context& context);

// Creates the plan's topics. Calls back with a line for each that has failed.
void CreateTopics(controller::Controller& controller, const link::Plan& plan, bool validate_only,
                  Callback<std::vector<std::string>> done);

class Supervisor : public Cancellable {
 public:
  Supervisor(controller::Controller& controller, Exchange& exchange)
      : controller_(controller), exchange_(exchange), sound_at_(controller.context().executor.Now()) {}

  // Call it periodically.
  void Tick(const metadata::Link& link, const std::vector<metadata::TopicPtr>& topics);

  const link::Remarks& remarks() const { return remarks_; }
  link::RoundReport Report() const;
  int64_t lag_ms() const;  // see RoundReport
  // The end of the last round without a problem.
  Instant sound_at() const { return sound_at_; }

 private:
  std::optional<metadata::Link> CurrentLink() const;
  void AdvancePhases(const link::Reports& reports);
  void OnCatalog(const link::Catalog& catalog, const link::Reports& reports);
  void CarryOut(const link::Plan& plan);
  void EndRound(link::Remarks remarks, bool whole = false);
  void BeginMarking(const metadata::Link& link);

  controller::Controller& controller_;
  Exchange& exchange_;
  std::string name_;
  link::Planner planner_;
  std::unique_ptr<link::Session> session_;
  link::Remarks remarks_;
  bool in_round_ = false;
  bool advancing_ = false;
  bool hurries_ = false;  // the last round has made topics or partitions, whose offsets are due
  bool ended_ = false;
  std::set<std::string> stuck_topics_;
  Instant round_began_;
  std::optional<Instant> applied_as_of_;
  std::optional<Instant> round_ended_;
  Instant sound_at_;
};

}  // namespace chronik::linking
