// SPDX-License-Identifier: Apache-2.0
// Keeps the hidden configs of metadata/retention_guard.h up to date. Every node stores its own defaults in the
// protected topics, if they keep more; the metadata's leader times the pauses of restored topics. A node that starts
// also gives the topics its default of the cleanup policy (metadata/default_policy.h). Shard 0.
#pragma once

#include <set>

#include "kernel/base/timer.h"
#include "kernel/broker/broker_node.h"

namespace chronik::broker {

class RetentionKeeper final : public Service {
 public:
  explicit RetentionKeeper(BrokerNode& node);

  std::string_view name() const override { return "retention"; }
  void OnServing() override;
  void OnImage(const metadata::MetadataImage& image, const metadata::Effect* effect) override;
  void Stop() override { timer_.Cancel(); }

 private:
  bool DefaultPolicyHolds() const;
  void Review();
  void ReviewIn(Duration delay);

  controller::Controller& controller_;
  Timer timer_;
  std::set<TopicId> unsettled_;  // may need a change, now or later
  std::set<TopicId> unaligned_;  // may have another default policy than this node; each is aligned once
  bool proposing_ = false;
};

}  // namespace chronik::broker
