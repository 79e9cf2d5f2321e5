// SPDX-License-Identifier: Apache-2.0
// The links of a node. Without a link it has no timer, thread or plugin. Shard 0 only, but for its two interfaces.
//
// Reader's order: link/copy.h, partition/linked_log.h, copier.h, link/planner.h, supervisor.h.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "features/links/copier.h"
#include "features/links/link_gauges.h"
#include "features/links/pure/admin.h"
#include "features/links/seed_trimmer.h"
#include "features/links/supervisor.h"
#include "kernel/partition/partition_events.h"

namespace chronik::linking {

class LinkService final : public link::Admin, public partition::PartitionEvents {
 public:
  LinkService(controller::Controller& controller, Coordinators coordinators);

  void Stop();
  std::vector<model::Finding> Findings() const;

  void Create(metadata::Link link, bool only_check, Callback<Result<link::Survey>> done) override;
  void Update(std::string name, std::function<void(metadata::Link&)> edit, Callback<Status> done) override;
  void Operate(link::Operation operation, Callback<Status> done) override;
  void Describe(Callback<Result<link::Overview>> done) override;

  void OnReady(GroupId group) override;

 private:
  struct Running {
    metadata::Link link;
    std::vector<metadata::TopicPtr> topics;
    link::LeftBehind left_behind;
    Seeds seeds;
    std::shared_ptr<SeedTrimmer> trimmer;
    std::shared_ptr<Copier> copier;
    std::shared_ptr<Supervisor> supervisor;  // null unless this node leads the metadata
    std::unique_ptr<LinkGauges> gauges;
  };

  void FollowImage();
  void Tick();
  std::vector<std::string> Stuck(const Running& running) const;
  link::Reports OwnReports() const;
  void WithCurrentImage(Callback<Status> work);
  bool IsVouchedFor(const metadata::Link& link) const;
  void ReadSource(const metadata::Link& link, Callback<Result<link::Catalog>> done);
  void Store(const metadata::Link& link, const link::Survey& survey, int attempts, Callback<Status> done);
  void Survey(const metadata::Link& link, const link::Catalog& catalog, Callback<Result<link::Survey>> done);

  controller::Controller& controller_;
  controller::Context& context_;
  Exchange exchange_;
  Timer timer_;
  bool outdated_ = false;
  std::map<std::string, Running> links_;
  std::list<std::unique_ptr<link::Session>> surveys_;
};

}  // namespace chronik::linking
