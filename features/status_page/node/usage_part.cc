// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/usage_part.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/admin/json.h"

namespace chronik::admin {
namespace {

// The pages of several nodes may ask at once, and a rate over a shorter time would be noise.
constexpr std::chrono::seconds kRateIntervalMin{1};
constexpr std::chrono::minutes kRateIntervalMax{2};

// The latest sample, from which the next one's rates follow. The endpoint's thread only.
struct UsageSample {
  std::string Renew(const std::vector<model::PartitionReport>& reports) {
    const auto now = std::chrono::steady_clock::now();
    if (!response.empty() && now - taken < kRateIntervalMin) return response;
    if (now - taken > kRateIntervalMax) traffic.clear();
    Json::Value out;
    out["rows"] = Json::arrayValue;
    for (const auto& [topic, usage] : UsageByTopic(reports, traffic, now - taken)) {
      Json::Value& row = out["rows"].append(Json::Value());
      row["topic"] = topic;
      row["local"] = Json::UInt64{usage.local_bytes};
      row["archived"] = Json::UInt64{usage.led_archived_bytes};
      if (usage.produced_per_second) row["in"] = Json::UInt64{*usage.produced_per_second};
      if (usage.fetched_per_second) row["out"] = Json::UInt64{*usage.fetched_per_second};
    }
    traffic = SampleTraffic(reports);
    taken = now;
    return response = Text(out);
  }

  TrafficSample traffic;
  std::chrono::steady_clock::time_point taken;
  std::string response;
};

uint64_t CountIn(const Json::Value& value) { return value.isUInt64() ? value.asUInt64() : 0; }

void AddRate(const Json::Value& rate, std::optional<uint64_t>& sum) {
  if (rate.isUInt64()) sum = sum.value_or(0) + rate.asUInt64();
}

}  // namespace

Route UsagePart(broker::Admin& broker) {
  const auto serve = [&broker, sample = std::make_shared<UsageSample>()](const Request&, Responder reply) {
    broker.DescribePartitions("", reply.Rendering([sample](const auto& reports) { return sample->Renew(reports); }));
  };
  return {"GET", kUsagePart, Right::kDescribe, serve};
}

ClusterUsage SumUsage(const std::map<std::string, TopicUsage>& own, const Json::Value& others) {
  if (!others["rows"].isArray()) return {};
  ClusterUsage sums{own, {}};
  for (auto& [topic, usage] : sums.topics) usage.archived_bytes = usage.led_archived_bytes;
  for (const Json::Value& node : others["missing"]) sums.missing.emplace_back(node.asUInt64());
  for (const Json::Value& row : others["rows"]) {
    if (!row["topic"].isString()) continue;
    TopicUsage& usage = sums.topics[row["topic"].asString()];
    usage.local_bytes += CountIn(row["local"]);
    usage.archived_bytes += CountIn(row["archived"]);
    AddRate(row["in"], usage.produced_per_second);
    AddRate(row["out"], usage.fetched_per_second);
  }
  return sums;
}

}  // namespace chronik::admin
