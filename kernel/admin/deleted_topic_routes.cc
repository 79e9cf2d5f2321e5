// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/deleted_topic_routes.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "kernel/admin/errors.h"
#include "kernel/admin/named_body.h"
#include "kernel/base/utc_time.h"

namespace chronik::admin {
namespace {

Json::Value RenderKept(const metadata::KeptTopic& topic) {
  Json::Value out;
  out["name"] = topic.name;
  out["id"] = topic.id.ToString();
  out["deleted_at"] = FormatUtc(topic.deleted_at.time_since_epoch().count());
  out["expires_at"] = FormatUtc(topic.expires_at.time_since_epoch().count());
  out["origin"] = topic.origin.empty() ? Json::Value() : topic.origin;
  out["partitions"] = Json::UInt64{topic.partitions.size()};
  out["incomplete"] = Json::arrayValue;
  uint64_t bytes = 0;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    bytes += topic.partitions[i].archived.bytes;
    if (!topic.partitions[i].archived.complete) out["incomplete"].append(Json::UInt64{i});
  }
  out["bytes"] = Json::UInt64{bytes};
  return out;
}

Callback<Result<metadata::KeptTopicPtr>> AnswerKept(Respond respond) {
  return [respond = std::move(respond)](const Result<metadata::KeptTopicPtr>& topic) mutable {
    topic.ok() ? respond({200, Text(RenderKept(**topic))}) : respond(Failed(topic.error()));
  };
}

}  // namespace

void ListDeletedTopics(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.deleted_topics().Describe([respond = std::move(respond)](const Result<undelete::Overview>& overview) mutable {
    if (!overview.ok()) return respond(Failed(overview.error()));
    std::vector<metadata::KeptTopicPtr> topics;
    overview->image->kept_topics().ForEach([&](const TopicId&, const auto& topic) { topics.push_back(topic); });
    std::ranges::sort(topics, {}, [](const auto& topic) { return std::tie(topic->name, topic->deleted_at); });
    Json::Value out;
    out["topics"] = out["restores"] = Json::arrayValue;
    for (const metadata::KeptTopicPtr& topic : topics) out["topics"].append(RenderKept(*topic));
    for (const undelete::RestoreProgress& progress : overview->restores) {
      Json::Value& row = out["restores"].append(Json::Value());
      row["topic"] = progress.topic;
      row["source_id"] = progress.source.ToString();
      row["offsets"] = Json::Int64{progress.offsets};
      row["offsets_left"] = Json::Int64{progress.offsets_left};
      row["problem"] = progress.problem.empty() ? Json::Value() : progress.problem;
    }
    respond({200, Text(out)});
  });
}

void RestoreDeletedTopic(broker::Admin& broker, const Request& request, Respond respond) {
  const auto parsed = ParseNamedBody(request, {{"id", Json::stringValue},
                                               {"as", Json::stringValue},
                                               {"replication_factor", Json::intValue},
                                               {"configs", Json::objectValue}});
  if (!parsed.ok()) return respond(BadRequest(parsed.error().message));
  const Json::Value& body = *parsed;
  undelete::RestoreRequest restore{
      {body["name"].asString(), body["id"].asString()},
      body["as"].asString(),
      static_cast<int16_t>(std::min<int64_t>(body["replication_factor"].asInt64(), INT16_MAX))};
  for (const std::string& name : body["configs"].getMemberNames())
    restore.configs[name] = body["configs"][name].asString();
  broker.deleted_topics().Restore(std::move(restore), AnswerKept(std::move(respond)));
}

void PurgeDeletedTopic(broker::Admin& broker, const Request& request, Respond respond) {
  const auto body = ParseNamedBody(request, {{"id", Json::stringValue}});
  if (!body.ok()) return respond(BadRequest(body.error().message));
  broker.deleted_topics().Purge({(*body)["name"].asString(), (*body)["id"].asString()}, AnswerKept(std::move(respond)));
}

}  // namespace chronik::admin
