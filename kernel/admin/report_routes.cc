// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/report_routes.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "kernel/admin/health.h"
#include "kernel/admin/json.h"
#include "kernel/admin/partition_rounds.h"
#include "kernel/security/quota_rules.h"

namespace chronik::admin {
namespace {

struct ReportSources {
  broker::Admin& broker;
  const ProgramFacts facts;
  PartitionRounds partitions;
};

// Quotas and broker configs.
std::string RenderDynamicConfig(const metadata::ImagePtr& image) {
  Json::Value out;
  out["quotas"] = out["brokers"] = Json::arrayValue;
  image->clients().quotas.ForEach([&out](const metadata::QuotaEntity& entity, const auto& rates) {
    Json::Value& row = out["quotas"].append(Json::Value());
    for (const auto& [key, name] :
         {std::pair("user", &entity.user), {"client_id", &entity.client}, {"ip", &entity.ip}}) {
      if (!name->absent()) row[key] = name->match == metadata::QuotaName::Match::kExact ? name->name : Json::Value();
    }
    for (const auto& [kind, rate] : rates) row[std::string(security::QuotaKey(kind))] = rate;
  });
  for (const auto& [node, values] : image->broker_configs()) {
    Json::Value& row = out["brokers"].append(Json::Value());
    row["id"] = node == NodeId(0) ? Json::Value() : Number(node);
    for (const auto& [key, value] : values) row["configs"][key] = value;
  }
  return Text(out);
}

// The lag is left out: it needs rights on the group and its topics.
std::string RenderGroups(const model::GroupsReport& report) {
  Json::Value out;
  out["complete"] = report.complete;
  out["groups"] = Json::arrayValue;
  for (const model::GroupReport& group : report.groups) {
    Json::Value& row = out["groups"].append(Json::Value());
    row["id"] = group.id;
    row["type"] = group.type;
    row["state"] = group.state;
    row["coordinator"] = Number(group.coordinator);
    for (const model::TopicLag& lag : group.topics) {
      if (lag.missed > 0) row["missed_records"][lag.topic] = Json::UInt64{lag.missed};
    }
  }
  return Text(out);
}

void ReportHealth(const std::shared_ptr<ReportSources>& from, const Request& /*request*/, Responder reply) {
  const auto judge = [](const auto& cluster, const auto& partitions) {
    return Response{200, RenderHealth(WhatIsWrong(cluster, partitions), Warnings(cluster, partitions), partitions)};
  };
  from->broker.DescribeCluster(from->partitions.Judging(std::move(reply), judge));
}

void ReportSafeToStop(const std::shared_ptr<ReportSources>& from, const Request& /*request*/, Responder reply) {
  if (from->facts.retired && from->facts.retired()) return reply({200, RenderReasons("safe", {})});
  const auto judge = [](const auto& cluster, const auto& partitions) {
    const std::vector<Reason> reasons = WhyNotStop(cluster, partitions);
    return Response{reasons.empty() ? 200U : 409U, RenderReasons("safe", reasons)};
  };
  from->broker.DescribeConfirmedCluster(from->partitions.Judging(std::move(reply), judge));
}

void ListPartitions(const std::shared_ptr<ReportSources>& from, const Request& request, Responder reply) {
  const std::string topic = request.query.contains("topic") ? request.query.at("topic") : "";
  from->partitions.Ask(topic, [reply = std::move(reply)](const PartitionRounds::Reports& reports) mutable {
    reply(reports.ok() ? Response{200, RenderPartitions(*reports)} : Failed(reports.error()));
  });
}

}  // namespace

Routes ReportRoutes(broker::Admin& broker, const ProgramFacts& facts, Executor& endpoint) {
  const auto from = std::make_shared<ReportSources>(ReportSources{broker, facts, {broker, endpoint}});
  const auto of_cluster = [&broker](auto render) {
    return [&broker, render](const Request&, Responder reply) { broker.DescribeCluster(reply.Rendering(render)); };
  };
  const auto of_program = [from](auto render) {
    return [from, render](const Request&, Responder reply) { reply({200, render(from->facts)}); };
  };
  const auto groups = [&broker](const Request&, Responder reply) {
    broker.DescribeGroups(true, reply.Rendering(RenderGroups));
  };
  const auto dynamic_config = [&broker](const Request&, Responder reply) {
    broker.ReadMetadata(reply.Rendering(RenderDynamicConfig));
  };
  using enum Right;
  return {
      {"GET", "/v1/cluster", kDescribe, of_cluster(RenderCluster)},
      {"GET", "/v1/cluster/health", kDescribe, std::bind_front(ReportHealth, from)},
      {"GET", "/v1/cluster/upgrade", kDescribe, of_cluster(RenderUpgrade)},
      {"GET", "/v1/partitions", kDescribe, std::bind_front(ListPartitions, from), {.parameters = Names{"topic"}}},
      {"GET", "/v1/groups", kDescribe, groups},
      {"GET", "/v1/broker/safe-to-stop", kDescribe, std::bind_front(ReportSafeToStop, from)},
      {"GET", "/v1/version", kDescribe, of_program(RenderVersion)},
      {"GET", "/v1/plugins", kDescribeConfigs, of_program(RenderPlugins)},
      {"GET", "/v1/config", kDescribeConfigs, of_program(RenderConfig)},
      {"GET", "/v1/config/dynamic", kDescribeConfigs, dynamic_config},
  };
}

}  // namespace chronik::admin
