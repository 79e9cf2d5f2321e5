// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/pure/subscriptions.h"

#include <algorithm>
#include <array>
#include <format>

#include "kernel/base/crc32c.h"
#include "kernel/metadata/config_value.h"

namespace chronik::telemetry {
namespace {

using metadata::ConfigType;
using metadata::ConfigUse;
using Patterns = std::vector<std::pair<std::string, RegularExpression>>;

constexpr std::array kKeys = {metadata::ConfigKey{"interval.ms", ConfigType::kInt, "300000", "", ConfigUse::kHonoured,
                                                  "Time between two pushes of a client, in ms.", "", 100, 3600000},
                              metadata::ConfigKey{"match", ConfigType::kList, "", "", ConfigUse::kHonoured,
                                                  "Items of the form SELECTOR=REGEX, which a client must all match."},
                              metadata::ConfigKey{"metrics", ConfigType::kList, "", "", ConfigUse::kHonoured,
                                                  "Prefixes of the names of the metrics to push, or * for all."}};
constexpr std::array<std::string_view, 6> kSelectors = {"client_id",
                                                        "client_instance_id",
                                                        "client_software_name",
                                                        "client_software_version",
                                                        "client_source_address",
                                                        "client_source_port"};

std::vector<std::string> ItemsOf(const metadata::ConfigMap& configs, const char* name) {
  std::vector<std::string> items;
  std::string_view rest = configs.contains(name) ? std::string_view(configs.at(name)) : "";
  while (!rest.empty()) {
    const std::string_view item = rest.substr(0, rest.find(','));
    if (!metadata::TrimConfigValue(item).empty()) items.emplace_back(metadata::TrimConfigValue(item));
    rest.remove_prefix(std::min(item.size() + 1, rest.size()));
  }
  return items;
}

Error BadMatch(const std::string& item, const std::string& why) {
  return {ErrorCode::kInvalidConfig, std::format("match cannot have '{}': {}", item, why)};
}

Result<Patterns> PatternsOf(const metadata::ConfigMap& configs) {
  Patterns patterns;
  for (const std::string& item : ItemsOf(configs, "match")) {
    const size_t equals = item.find('=');
    const std::string selector(metadata::TrimConfigValue(std::string_view(item).substr(0, equals)));
    if (equals == std::string::npos || std::ranges::count(kSelectors, selector) == 0) {
      std::string form = "an item is SELECTOR=REGEX, with one of";
      for (const std::string_view known : kSelectors) form.append(" ").append(known);
      return BadMatch(item, form);
    }
    if (std::ranges::count(patterns, selector, &Patterns::value_type::first) > 0)
      return BadMatch(item, "its selector stands twice");
    const auto pattern =
        CompileExpression(std::string(metadata::TrimConfigValue(std::string_view(item).substr(equals + 1))));
    if (!pattern.ok()) return BadMatch(item, pattern.error().message);
    patterns.emplace_back(selector, *pattern);
  }
  return patterns;
}

Request RequestOf(const metadata::ConfigMap& configs) {
  Request request;
  for (std::string& prefix : ItemsOf(configs, "metrics")) request.metrics.insert(std::move(prefix));
  if (configs.contains("interval.ms"))
    request.interval = std::chrono::milliseconds(
        metadata::ParseConfigInteger(configs.at("interval.ms")).value_or(request.interval.count()));
  return request;
}

Status CheckSubscription(const metadata::MetadataImage& image, const std::string& name,
                         const metadata::ConfigMap& configs) {
  size_t others = 0;
  image.clients().resource_configs.ForEach([&](const metadata::ResourceName& resource, const auto&) {
    if (resource.first == kSubscriptionResource && resource.second != name) ++others;
  });
  if (others >= kSubscriptionsMax && !configs.empty())
    return Error{ErrorCode::kPolicyViolation, std::format("a cluster has at most {} subscriptions", kSubscriptionsMax)};
  const Result<Patterns> patterns = PatternsOf(configs);
  return patterns.ok() ? Status() : patterns.error();
}

}  // namespace

int32_t Request::id() const {
  std::string text = std::to_string(interval.count());
  for (const std::string& prefix : metrics) text.append(",").append(prefix);
  return static_cast<int32_t>(Crc32c(AsBytes(text)));
}

metadata::ConfigResource SubscriptionResource() {
  constexpr int8_t kClientMetricsSource = 7;
  return {kSubscriptionResource, kClientMetricsSource, "telemetry subscription", kKeys, &CheckSubscription};
}

void Subscriptions::Follow(const metadata::MetadataImage& image) {
  if (std::exchange(image_version_, image.version()) == image.version()) return;
  auto before = std::exchange(by_name_, {});
  image.clients().resource_configs.ForEach(
      [&](const metadata::ResourceName& resource, const metadata::ConfigMap& configs) {
        if (resource.first != kSubscriptionResource) return;
        if (Subscription& known = before[resource.second]; known.configs == configs) {
          by_name_[resource.second] = std::move(known);
        } else if (auto patterns = PatternsOf(configs); patterns.ok()) {
          by_name_[resource.second] = {configs, RequestOf(configs), *std::move(patterns)};
        }
      });
}

Request Subscriptions::For(const Labels& client) const {
  const auto matches = [&client](const auto& one) {
    return client.contains(one.first) && MatchesAll(one.second, client.at(one.first));
  };
  Request all;
  std::optional<std::chrono::milliseconds> shortest;
  for (const auto& [name, subscription] : by_name_) {
    if (!std::ranges::all_of(subscription.patterns, matches)) continue;
    const Request& one = subscription.request;
    all.metrics.insert(one.metrics.begin(), one.metrics.end());
    shortest = std::min(shortest.value_or(one.interval), one.interval);
  }
  all.interval = shortest.value_or(all.interval);
  if (all.metrics.contains("*")) all.metrics = {"*"};
  return all;
}

}  // namespace chronik::telemetry
