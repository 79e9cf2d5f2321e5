// SPDX-License-Identifier: Apache-2.0
#include "features/archive/node/deleted_topic_routes.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "kernel/admin/errors.h"
#include "kernel/admin/named_body.h"
#include "kernel/admin/render.h"
#include "kernel/base/utc_time.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::admin {
namespace {

// Whether even its newest records are older than its own retention.ms.
bool IsPastRetention(const metadata::KeptTopic& topic) {
  const int64_t retention_ms = metadata::SettingsOf(topic.configs, {.retention_ms = -1}).retention_ms;
  const auto age = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now() - topic.deleted_at);
  return retention_ms >= 0 && age.count() > retention_ms;
}

Json::Value RenderGroups(const metadata::KeptTopic& topic) {
  std::set<std::string> names;
  for (const undelete::GroupOffset& one : undelete::GroupOffsetsIn(topic.configs)) names.insert(one.group);
  Json::Value out(Json::arrayValue);
  for (const std::string& name : names) out.append(name);
  return out;
}

Json::Value RenderKept(const metadata::KeptTopic& topic) {
  Json::Value out;
  out["name"] = topic.name;
  out["id"] = topic.id.ToString();
  const bool exists = topic.deleted_at == WallTime();
  out["deleted_at"] = exists ? Json::Value() : FormatUtc(topic.deleted_at.time_since_epoch().count());
  out["expires_at"] = exists ? Json::Value() : FormatUtc(topic.expires_at.time_since_epoch().count());
  out["past_retention"] = !exists && IsPastRetention(topic);
  const auto inherited = topic.configs.find(undelete::kInheritedFromConfig);
  out["inherited_from"] = inherited == topic.configs.end() ? Json::Value() : inherited->second;
  out["groups"] = RenderGroups(topic);
  out["origin"] = topic.origin.empty() ? Json::Value() : topic.origin;
  out["partitions"] = Json::UInt64{topic.partitions.size()};
  out["incomplete"] = Json::arrayValue;
  uint64_t bytes = 0;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    bytes += topic.partitions[i].archived.bytes;
    if (!exists && !topic.partitions[i].archived.complete) out["incomplete"].append(Json::UInt64{i});
  }
  out["bytes"] = Json::UInt64{bytes};
  return out;
}

std::string RenderTopic(const metadata::KeptTopicPtr& topic) { return Text(RenderKept(*topic)); }

std::string RenderOverview(const undelete::Overview& overview) {
  std::vector<metadata::KeptTopicPtr> topics;
  overview.image->kept_topics().ForEach([&](const TopicId&, const auto& topic) { topics.push_back(topic); });
  std::ranges::sort(topics, {}, [](const auto& topic) { return std::tie(topic->name, topic->deleted_at); });
  Json::Value out;
  out["topics"] = out["restores"] = Json::arrayValue;
  for (const metadata::KeptTopicPtr& topic : topics) out["topics"].append(RenderKept(*topic));
  for (const undelete::RestoreProgress& progress : overview.restores) {
    Json::Value& row = out["restores"].append(Json::Value());
    row["topic"] = progress.topic;
    row["source_id"] = progress.source.ToString();
    row["offsets"] = Json::Int64{progress.offsets};
    row["offsets_left"] = Json::Int64{progress.offsets_left};
    row["problem"] = progress.problem.empty() ? Json::Value() : progress.problem;
  }
  return Text(out);
}

void ListDeletedTopics(undelete::Service* service, const Request& /*request*/, Responder reply) {
  reply.Run(std::bind_front(&undelete::Service::Describe, service), RenderOverview);
}

void RestoreDeletedTopic(undelete::Service* service, const Request& request, Responder reply) {
  const auto parsed = ParseNamedBody(request, {{"id", Json::stringValue},
                                               {"as", Json::stringValue},
                                               {"replication_factor", Json::intValue},
                                               {"configs", Json::objectValue},
                                               {"deleted_records", Json::booleanValue}});
  if (!parsed.ok()) return reply(BadRequest(parsed.error().message));
  const Json::Value& body = *parsed;
  undelete::RestoreRequest restore{
      {body["name"].asString(), body["id"].asString()},
      body["as"].asString(),
      static_cast<int16_t>(std::min<int64_t>(body["replication_factor"].asInt64(), INT16_MAX))};
  restore.deleted_records = body["deleted_records"].asBool();
  for (const std::string& name : body["configs"].getMemberNames())
    restore.configs[name] = body["configs"][name].asString();
  reply.Run(std::bind_front(&undelete::Service::Restore, service, std::move(restore)), RenderTopic);
}

void PurgeDeletedTopic(undelete::Service* service, const Request& request, Responder reply) {
  const auto body = ParseNamedBody(request, {{"id", Json::stringValue}});
  if (!body.ok()) return reply(BadRequest(body.error().message));
  const undelete::Selection topic{(*body)["name"].asString(), (*body)["id"].asString()};
  reply.Run(std::bind_front(&undelete::Service::Purge, service, topic), RenderTopic);
}

void DeleteAcceptingLoss(undelete::Service* service, const Request& request, Responder reply) {
  const auto body = ParseNamedBody(request, {});
  if (!body.ok()) return reply(BadRequest(body.error().message));
  // A policy takes an empty principal for the broker itself.
  const std::string principal = request.principal.empty() ? "User:ANONYMOUS" : request.principal;
  reply.Run(std::bind_front(&undelete::Service::DeleteAcceptingLoss, service, (*body)["name"].asString(), principal),
            [] { return RenderFlag("deleted", true); });
}

}  // namespace

Routes DeletedTopicRoutes(undelete::Service& service) {
  using enum Right;
  return {
      {"GET", "/v1/deleted-topics", kDescribe, std::bind_front(ListDeletedTopics, &service)},
      {"POST", "/v1/deleted-topics/accept-loss", kAlter, std::bind_front(DeleteAcceptingLoss, &service)},
      {"POST", "/v1/deleted-topics/restore", kAlter, std::bind_front(RestoreDeletedTopic, &service)},
      {"POST", "/v1/deleted-topics/purge", kAlter, std::bind_front(PurgeDeletedTopic, &service)},
  };
}

}  // namespace chronik::admin
