// SPDX-License-Identifier: Apache-2.0
// An instance of a plugin with <chronik/topic_policy.h>. A plugin that has failed refuses every change.
#pragma once

#include <memory>
#include <utility>

#include "features/policies/policy.h"
#include "kernel/controller/context.h"
#include "kernel/host/plugin_instance.h"

namespace chronik::policies {

class PluginPolicy final : public Policy {
 public:
  // `instance` has started.
  PluginPolicy(std::unique_ptr<host::PluginInstance> instance, const controller::Context& context)
      : instance_(std::move(instance)), table_(*instance_->plugin().topic_policy()), context_(context) {}

  Ruling Judge(const controller::TopicChange& change) override;
  std::string Trouble() override;

 private:
  const std::unique_ptr<host::PluginInstance> instance_;
  const chr_topic_policy table_;
  const controller::Context& context_;
};

}  // namespace chronik::policies
