// SPDX-License-Identifier: Apache-2.0
// The subscriptions of client telemetry (KIP-714): which clients push which metrics, and how often. Each is a config
// resource of the type CLIENT_METRICS. Pure.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/regular_expression.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::telemetry {

inline constexpr int8_t kSubscriptionResource = 16;
inline constexpr size_t kSubscriptionsMax = 100;  // each request is matched against all

// A client, by the selectors of `match`, such as client_id.
using Labels = std::map<std::string, std::string>;

// The union of the subscriptions that match one client.
struct Request {
  std::set<std::string> metrics;  // prefixes of names; "*" alone stands for all
  std::chrono::milliseconds interval{300000};

  // Changes with the request, and is the same on every node.
  int32_t id() const;
};

// The configs of a subscription, and their checks.
metadata::ConfigResource SubscriptionResource();

class Subscriptions {
 public:
  // Compiles only the subscriptions that have changed. One that this release cannot read matches no client.
  void Follow(const metadata::MetadataImage& image);
  Request For(const Labels& client) const;

 private:
  struct Subscription {
    metadata::ConfigMap configs;
    Request request;
    std::vector<std::pair<std::string, RegularExpression>> patterns;
  };

  std::map<std::string, Subscription> by_name_;
  std::optional<uint64_t> image_version_;
};

}  // namespace chronik::telemetry
