// SPDX-License-Identifier: Apache-2.0
#include "registry.h"

#include <algorithm>
#include <format>

namespace chronik_validator_schema {
namespace {

std::string Explain(const RegistrySettings& instance, const std::exception& error) {
  return std::format("schema registry {}: {}", instance.url, error.what());
}

}  // namespace

std::vector<std::string> SplitUrls(const std::string& list) {
  std::vector<std::string> urls;
  for (size_t begin = 0; begin <= list.size();) {
    const size_t end = std::min(list.find(',', begin), list.size());
    std::string& url = urls.emplace_back(list.substr(begin, end - begin));
    url.erase(url.find_last_not_of(" /") + 1).erase(0, url.find_first_not_of(' '));
    begin = end + 1;
  }
  return urls;
}

Registry::Registry(const RegistrySettings& settings) {
  for (std::string& url : SplitUrls(settings.url)) instances_.emplace_back(settings).url = std::move(url);
  const RegistryClient reads_credentials(instances_.front(), stopping_);
}

Fetched Registry::Fetch(const SchemaKey& key) {
  Fetched best;
  const size_t first = preferred_;
  for (size_t i = 0; i < instances_.size() && best.outcome != Fetched::kFound; ++i) {
    const size_t index = (first + i) % instances_.size();
    try {
      Fetched fetched = RegistryClient(instances_[index], stopping_).Fetch(key);
      if (fetched.outcome <= best.outcome) continue;
      best = std::move(fetched);
      preferred_ = index;
    } catch (const std::exception& error) {
      if (best.outcome == Fetched::kFailed) best.reason = Explain(instances_[index], error);
    }
  }
  return best;
}

Registry::Health Registry::Ping() {
  Health health;
  for (const RegistrySettings& instance : instances_) {
    try {
      RegistryClient(instance, stopping_).Ping();
      health.usable = true;
    } catch (const std::exception& error) {
      if (health.problem.empty()) health.problem = Explain(instance, error);
    }
  }
  return health;
}

}  // namespace chronik_validator_schema
