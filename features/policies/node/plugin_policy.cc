// SPDX-License-Identifier: Apache-2.0
#include "features/policies/node/plugin_policy.h"

#include <algorithm>
#include <format>
#include <map>
#include <utility>
#include <vector>

#include "kernel/api/config_values.h"
#include "kernel/host/abi_text.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::policies {
namespace {

using metadata::ConfigMap;

ConfigMap StaticDefaults(const model::Settings& settings) {
  ConfigMap defaults;
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys())
    defaults.emplace(key.name,
                     api::TopicConfigValues(settings, *metadata::MetadataImage::Empty(), {}, key).front().value);
  return defaults;
}

// A topic with the configs that DescribeConfigs would show. It borrows the arguments.
class AbiTopic {
 public:
  AbiTopic(const controller::TopicShape* shape, const ConfigMap& dynamic_defaults, const ConfigMap& static_defaults) {
    if (shape == nullptr) return;
    for (const auto& [name, static_value] : static_defaults) {
      const auto dynamic = dynamic_defaults.find(name);
      std::string_view value = dynamic != dynamic_defaults.end() ? dynamic->second : static_value;
      if (const auto own = shape->configs.find(name); own != shape->configs.end()) {
        value = own->second;
      } else if (name == metadata::kCleanupPolicy) {
        if (const std::string* const stored = metadata::CleanupPolicyOf(shape->configs)) value = *stored;
      } else if (name == "min.insync.replicas") {
        const int64_t wanted = metadata::ParseConfigInteger(value).value_or(1);
        value = min_in_sync_ = std::to_string(std::min(wanted, static_cast<int64_t>(shape->min_replicas)));
      }
      configs_.push_back({host::ToAbi(name), host::ToAbi(value)});
    }
    state_ = {sizeof state_,
              static_cast<uint32_t>(shape->partitions),
              static_cast<uint32_t>(shape->min_replicas),
              static_cast<uint32_t>(shape->max_replicas),
              host::ToAbi(shape->name),
              configs_.data(),
              configs_.size()};
  }

  const chr_topic_state* get() const { return configs_.empty() ? nullptr : &state_; }
  bool HasConfigsOf(const AbiTopic& other) const {
    const auto value = [](const chr_topic_config& config) {
      return std::string_view(config.value.data, config.value.size);
    };
    return std::ranges::equal(configs_, other.configs_, {}, value, value);
  }

 private:
  std::string min_in_sync_;
  std::vector<chr_topic_config> configs_;
  chr_topic_state state_{};
};

uint64_t CountOtherPartitions(void* change, chr_str prefix) noexcept {
  return static_cast<const controller::TopicChange*>(change)->other_partitions({prefix.data, prefix.size});
}

}  // namespace

PluginPolicy::PluginPolicy(host::RunningPluginPtr<chr_topic_policy> instance, const controller::Context& context)
    : instance_(std::move(instance)), context_(context), static_defaults_(StaticDefaults(context.settings)) {}

// A partition follows the defaults of its leader, so a rule must hold with those of every broker.
Ruling PluginPolicy::Judge(const controller::TopicChange& change) {
  if (!instance_->failure().empty()) return {Ruling::Kind::kRefuse, "topic policy: " + Trouble()};
  const metadata::MetadataImage& before = *context_.state().image;
  const metadata::MetadataImage& after = change.new_defaults != nullptr ? *change.new_defaults : before;
  std::map<std::pair<ConfigMap, ConfigMap>, NodeId> distinct;
  const auto add = [&](NodeId node) {
    distinct.try_emplace({metadata::DynamicTopicDefaults(before, node), metadata::DynamicTopicDefaults(after, node)},
                         node);
  };
  add(context_.self());
  if (!before.broker_configs().empty() || !after.broker_configs().empty()) {
    for (const metadata::Broker& broker : after.Brokers()) add(broker.id);
  }

  Ruling worst;
  for (const auto& [defaults, node] : distinct) {
    Ruling ruling = Ask(change, defaults.first, defaults.second);
    if (distinct.size() > 1) ruling.rule += std::format(" (with the defaults of broker {})", node.value);
    if (ruling.kind > worst.kind) worst = std::move(ruling);
  }
  return worst;
}

Ruling PluginPolicy::Ask(const controller::TopicChange& change, const ConfigMap& old_defaults,
                         const ConfigMap& new_defaults) {
  const AbiTopic before(change.before, old_defaults, static_defaults_);
  const AbiTopic after(change.after, new_defaults, static_defaults_);
  if (change.new_defaults != nullptr && after.HasConfigsOf(before)) return {};
  const uint32_t operation = change.before == nullptr  ? CHR_TOPIC_CREATE
                             : change.after == nullptr ? CHR_TOPIC_DELETE
                                                       : CHR_TOPIC_ALTER;
  const chr_topic_change asked{sizeof asked,
                               operation,
                               host::ToAbi(change.principal),
                               before.get(),
                               after.get(),
                               const_cast<controller::TopicChange*>(&change),
                               &CountOtherPartitions,
                               change.is_review ? CHR_TOPIC_REVIEW : 0};
  host::AbiError reason;
  const int32_t verdict = instance_->Call("check", &chr_topic_policy::check, instance_->self(), &asked, &reason);
  if (verdict == CHR_POLICY_ALLOW) return {};
  return {verdict == CHR_POLICY_WARN ? Ruling::Kind::kWarn : Ruling::Kind::kRefuse, reason.text()};
}

std::string PluginPolicy::Trouble() {
  if (const std::string failure = instance_->failure(); !failure.empty())
    return "the plugin has failed until a restart: " + failure;
  host::AbiError error;
  return instance_->Call("health", &chr_topic_policy::health, instance_->self(), &error) == CHR_OK ? "" : error.text();
}

}  // namespace chronik::policies
