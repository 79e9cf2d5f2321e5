// SPDX-License-Identifier: Apache-2.0
// Passes changes of topics to the node's policy, and turns its ruling into an error and an event. Shard 0.
#pragma once

#include <algorithm>
#include <format>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "features/policies/conditions.h"
#include "features/policies/policy.h"
#include "features/policies/topic_walk.h"
#include "kernel/base/event.h"
#include "kernel/broker/broker_node.h"
#include "kernel/controller/main/controller.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::policies {

class PolicyService final : public broker::Service, public controller::TopicRule {
 public:
  // `policy` lives until the broker has stopped. Without one, the service only declares its health condition.
  PolicyService(broker::BrokerNode& node, Policy* policy) : context_(node.controller().context()), policy_(policy) {
    if (policy != nullptr) node.controller().context().topic_rules.Add(*this);
  }

  // A link or a restore brings data that exists already, so it is only warned of.
  Status Check(const controller::TopicChange& change) override {
    if (policy_ == nullptr) return controller::ShuttingDown();
    const char* const action = change.before == nullptr ? "creation" : change.after == nullptr ? "deletion" : "change";
    return Enforce(policy_->Judge(change), (change.after != nullptr ? change.after : change.before)->name, action,
                   change.principal, change.validate_only);
  }

  // A new default is a change of each topic that inherits it. One event stands for all of them.
  void CheckDefaults(const controller::DefaultsChange& defaults, Callback<Status> done) override {
    if (!ChangesTopicDefaults(*context_.state().image, *defaults.after)) return done({});
    const auto worst = std::make_shared<std::pair<std::string, Ruling>>();
    const auto judge = [this, defaults, worst](controller::TopicChange change) {
      change.principal = defaults.principal;
      change.before = change.after;
      change.new_defaults = defaults.after.get();
      if (worst->second.kind == Ruling::Kind::kRefuse) return;
      if (Ruling ruling = Review(change); ruling.kind > worst->second.kind)
        *worst = {change.after->name, std::move(ruling)};
    };
    TopicWalk::Run(context_, judge, [this, defaults, worst, done = std::move(done)](const Status& walked) mutable {
      if (!walked.ok()) return done(walked);
      auto& [topic, ruling] = *worst;
      ruling.rule = std::format("topic '{}' inherits this default: {}", topic, ruling.rule);
      done(Enforce(ruling, topic, "change of a broker config", defaults.principal, defaults.validate_only));
    });
  }
  bool reads_other_topics() const override { return true; }

  // The ruling alone, without an event.
  Ruling Review(const controller::TopicChange& change) const {
    return policy_ != nullptr ? policy_->Judge(change) : Ruling();
  }

  // Since the start.
  uint64_t refused() const { return refused_; }
  uint64_t warned() const { return warned_; }
  std::string Trouble() const { return policy_ != nullptr ? policy_->Trouble() : ""; }

  std::string_view name() const override { return "policies"; }
  std::span<const health::Condition> conditions() const override { return kConditions; }
  std::vector<model::Finding> Findings() const override {
    const std::string trouble = Trouble();
    if (trouble.empty()) return {};
    return {{kPolicyTrouble.kind, "topic policy: " + trouble}};
  }
  void Stop() override { policy_ = nullptr; }

 private:
  static bool ChangesTopicDefaults(const metadata::MetadataImage& before, const metadata::MetadataImage& after) {
    return std::ranges::any_of(after.Brokers(), [&](const metadata::Broker& broker) {
      return metadata::DynamicTopicDefaults(before, broker.id) != metadata::DynamicTopicDefaults(after, broker.id);
    });
  }

  Status Enforce(const Ruling& ruling, const std::string& topic, const std::string& action, std::string_view principal,
                 bool validate_only) {
    if (ruling.kind == Ruling::Kind::kAllow) return {};
    const bool refused = ruling.kind == Ruling::Kind::kRefuse && !principal.empty();
    if (!validate_only) {
      ++(refused ? refused_ : warned_);
      const std::string who(principal.empty() ? "a link or a restore" : principal);
      RecordEvent(
          {{"topic", refused ? "refused" : "warned"}, topic, std::format("{} by {}: {}", action, who, ruling.rule)});
    }
    return refused ? Status(Error{ErrorCode::kPolicyViolation, ruling.rule}) : Status();
  }

  const controller::Context& context_;
  Policy* policy_;
  uint64_t refused_ = 0;
  uint64_t warned_ = 0;
};

}  // namespace chronik::policies
