// SPDX-License-Identifier: Apache-2.0
#include "features/links/node/link_routes.h"

#include <algorithm>
#include <format>
#include <string>
#include <vector>

#include "features/links/pure/failback.h"
#include "features/links/pure/planner.h"
#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/admin/named_body.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::admin {
namespace {

Json::Value TextList(const auto& texts) {
  Json::Value out(Json::arrayValue);
  for (const std::string& text : texts) out.append(text);
  return out;
}

// Sums the reports of partitions. A figure is unknown if one of its parts is.
struct LinkProgress {
  void Add(const link::CopyReport& report) {
    offset += std::max<int64_t>(report.end.value, 0);
    lag = lag < 0 || report.lag < 0 ? -1 : lag + report.lag;
    lag_ms = lag_ms < 0 || report.lag_ms < 0 ? -1 : std::max(lag_ms, report.lag_ms);
    gain_per_second += report.lag > 0 ? report.gain_per_second : 0;
  }

  void Render(Json::Value& out) const {
    out["offsets"] = Json::Int64{offset};
    out["lag"] = lag < 0 ? Json::Value() : Json::Int64{lag};
    out["lag_seconds"] = lag_ms < 0 ? Json::Value() : Json::Int64{lag_ms / 1000};
    out["lag_ms"] = lag_ms < 0 ? Json::Value() : Json::Int64{lag_ms};
    out["seconds_left"] = lag == 0                          ? 0
                          : lag < 0 || gain_per_second <= 0 ? Json::Value()
                                                            : Json::Int64{lag / gain_per_second + 1};
  }

  int64_t offset = 0;
  int64_t lag = 0;
  int64_t lag_ms = 0;
  int64_t gain_per_second = 0;
};

Json::Value RenderLinkedTopic(const metadata::Topic& topic, const link::Reports& reports, bool stuck,
                              LinkProgress& total) {
  const metadata::TopicSettings settings = metadata::SettingsOf(topic.configs);
  Json::Value out;
  out["name"] = topic.name;
  out["phase"] = NameOf(settings.link);
  out["partitions"] = Json::UInt64{topic.partitions.size()};
  out["compacted"] = settings.compact;
  out["problems"] = Json::arrayValue;
  out["notes"] = Json::arrayValue;
  out["stuck"] = stuck && IsCopied(settings.link);
  for (const metadata::Cut& cut : metadata::CutsOf(topic.configs)) out["cuts"].append(Json::Int64{cut.stable.value});
  LinkProgress progress;
  for (size_t i = 0; i < topic.partitions.size() && IsReadOnly(settings.link); ++i) {
    const link::CopyReport report = reports.Of(topic.partitions[i].group);
    progress.Add(report);
    total.Add(report);
    if (report.stuck) out["stuck"] = true;
    if (report.kept_before >= Offset(0))
      out["notes"].append(
          std::format("partition {}: keeps the records before offset {}, which the source has deleted or lost{}", i,
                      report.kept_before.value,
                      CheckUnprotected(topic).ok() ? "" : "; they stay while the topic has deletion.protection"));
    if (report.missed > 0)
      out["notes"].append(
          std::format("partition {}: the source deleted {} offsets before they were copied", i, report.missed));
    std::string problem = report.problem;
    if (problem.empty() && settings.link == metadata::LinkPhase::kDraining && !report.drained && report.lag == 0)
      problem = "waits until the source has no new records and no open transaction";
    if (!problem.empty()) out["problems"].append(std::format("partition {}: {}", i, problem));
  }
  progress.Render(out);
  return out;
}

Json::Value RenderLink(const metadata::Link& link, link::Overview& overview) {
  Json::Value out;
  out["name"] = link.name;
  out["state"] = NameOf(link.state);
  out["source"] = link.source;
  out["source_cluster"] = link.source_cluster;
  out["source_config"] = link.credentials_file;
  out["patterns"]["topics"] = link.topics;
  out["patterns"]["exclude"] = link.exclude;
  out["patterns"]["groups"] = link.groups;
  out["acls"] = link.acls;
  out["rate"] = Json::Int64{link.bytes_per_second};
  out["problems"] = TextList(overview.reports.remarks[link.name].problems);
  out["notes"] = TextList(overview.reports.remarks[link.name].notes);
  for (const auto& [id, left] : link::LeftBehindBy(*overview.image, link.name)) {
    const int64_t offsets = link::OffsetsLeftIn(*left, overview.reports);
    out["notes"].append(std::format("topic '{}' has {} offsets that the failback has not taken over", left->name,
                                    offsets < 0 ? "the" : std::to_string(offsets)));
  }
  const link::RoundReport& round = overview.reports.rounds[link.name];
  out["failback"] = link.failback;
  out["deleted_topics"] = Json::arrayValue;
  for (const auto& [name, owner] : metadata::ClaimsOf(*overview.image, link.name).topics) {
    if (owner == metadata::Owner::kCluster) out["deleted_topics"].append(name);
  }
  out["moved_groups"] = TextList(round.moved_groups);
  out["offsets_lag_ms"] = round.lag_ms < 0 ? Json::Value() : Json::Int64{round.lag_ms};
  out["topics"] = out["read_only_topics"] = Json::arrayValue;
  LinkProgress total;
  for (const metadata::TopicPtr& topic : link::TopicsOf(*overview.image, link.name)) {
    out["topics"].append(RenderLinkedTopic(*topic, overview.reports, round.stuck_topics.contains(topic->name), total));
    if (IsReadOnly(metadata::SettingsOf(topic->configs).link)) out["read_only_topics"].append(topic->name);
  }
  total.Render(out);
  return out;
}

Result<Json::Value> ParseLinkSettings(const Request& request) {
  return ParseNamedBody(request, {{"source", Json::stringValue},
                                  {"source_config", Json::stringValue},
                                  {"topics", Json::stringValue},
                                  {"exclude", Json::stringValue},
                                  {"groups", Json::stringValue},
                                  {"acls", Json::booleanValue},
                                  {"failback", Json::booleanValue},
                                  {"rate", Json::intValue}});
}

// Only a caller on the Unix socket can read the node's files anyway.
void TakeLinkSettings(const Json::Value& body, const std::string& caller_address, metadata::Link& link) {
  link.source = body.get("source", link.source).asString();
  link.credentials_file = body.get("source_config", link.credentials_file).asString();
  link.topics = body.get("topics", link.topics).asString();
  link.exclude = body.get("exclude", link.exclude).asString();
  link.groups = body.get("groups", link.groups).asString();
  link.acls = body.get("acls", link.acls).asBool();
  link.failback = body.get("failback", link.failback).asBool();
  link.bytes_per_second = body.get("rate", Json::Int64{link.bytes_per_second}).asInt64();
  link.untrusted_address = caller_address != "unix";
}

std::string RenderLinks(link::Overview overview) {
  Json::Value out;
  out["links"] = Json::arrayValue;
  overview.image->clients().links.ForEach([&](const std::string& name, const metadata::ConfigMap& values) {
    out["links"].append(RenderLink(metadata::LinkOf(name, values), overview));
  });
  return Text(out);
}

void ListLinks(link::Admin* links, const Request& /*request*/, Responder reply) {
  links->Describe(reply.Rendering(RenderLinks));
}

// A change is answered with the list of links.
Callback<Status> ThenListLinks(link::Admin* links, Responder reply) {
  return [links, reply = std::move(reply)](const Status& changed) mutable {
    if (!changed.ok()) return reply(Failed(changed.error()));
    links->Describe(reply.Rendering(RenderLinks));
  };
}

void SurveyLink(link::Admin* links, const Status& accepts_acls, bool only_check, const Request& request,
                Responder reply) {
  const auto body = ParseLinkSettings(request);
  if (!body.ok()) return reply(BadRequest(body.error().message));
  if ((*body)["acls"].asBool() && !accepts_acls.ok()) return reply(Failed(accepts_acls.error()));
  // A group that moved without its offsets would skip or repeat records. Only offsets of the link's topics are copied.
  metadata::Link link{.name = (*body)["name"].asString(), .groups = ".*"};
  TakeLinkSettings(*body, request.address, link);
  links->Create(link, only_check, [only_check, reply = std::move(reply)](const Result<link::Survey>& survey) mutable {
    if (!survey.ok()) return reply(Failed(survey.error()));
    if (!only_check && !survey->remarks.problems.empty())
      return reply(Failed({ErrorCode::kPolicyViolation, survey->remarks.problems.front()}));
    Json::Value out;
    out["source_cluster"] = survey->source_cluster;
    out["topics"] = TextList(survey->topics);
    out["groups"] = TextList(survey->groups);
    out["problems"] = TextList(survey->remarks.problems);
    out["notes"] = TextList(survey->remarks.notes);
    reply({200, Text(out)});
  });
}

void UpdateLink(link::Admin* links, const Status& accepts_acls, const Request& request, Responder reply) {
  const auto parsed = ParseLinkSettings(request);
  if (!parsed.ok()) return reply(BadRequest(parsed.error().message));
  if ((*parsed)["acls"].asBool() && !accepts_acls.ok()) return reply(Failed(accepts_acls.error()));
  const auto edit = [body = *parsed, caller = request.address](metadata::Link& link) {
    TakeLinkSettings(body, caller, link);
  };
  links->Update((*parsed)["name"].asString(), edit, ThenListLinks(links, std::move(reply)));
}

void OperateLink(link::Admin* links, link::Operation::Kind kind, const BodyFields& fields, const Request& request,
                 Responder reply) {
  const auto parsed = ParseNamedBody(request, fields);
  if (!parsed.ok()) return reply(BadRequest(parsed.error().message));
  const Json::Value& body = *parsed;
  link::Operation operation{kind, body["name"].asString(), {}, body["accept_loss"].asBool()};
  for (const Json::Value& topic : body["topics"]) operation.topics.push_back(topic.asString());
  if (body.isMember("rate")) operation.bytes_per_second = body["rate"].asInt64();
  links->Operate(std::move(operation), ThenListLinks(links, std::move(reply)));
}

}  // namespace

Routes LinkRoutes(link::Admin& links, const Status& accepts_acls) {
  using enum Right;
  using Kind = link::Operation::Kind;
  const Listing listing{.title = "Links",
                        .rows = "links",
                        .columns = {{"Link", "name"},
                                    {"State", "state"},
                                    {"Source cluster", "source_cluster"},
                                    {"Read-only topics", "read_only_topics"},
                                    {"Lag", "lag"},
                                    {"Seconds behind", "lag_seconds"}},
                        .is_public = true};
  const auto operate = [&links](Kind kind, const BodyFields& fields) {
    return std::bind_front(OperateLink, &links, kind, fields);
  };
  const BodyFields of_resume{
      {"rate", Json::intValue}, {"topics", Json::arrayValue}, {"accept_loss", Json::booleanValue}};
  const BodyFields of_promote{{"topics", Json::arrayValue}, {"accept_loss", Json::booleanValue}};
  return {
      {"GET", "/v1/links", kDescribe, std::bind_front(ListLinks, &links), {.listing = listing}},
      {"POST", "/v1/links/check", kAlter, std::bind_front(SurveyLink, &links, accepts_acls, true)},
      {"POST", "/v1/links/create", kAlter, std::bind_front(SurveyLink, &links, accepts_acls, false)},
      {"POST", "/v1/links/update", kAlter, std::bind_front(UpdateLink, &links, accepts_acls)},
      {"POST", "/v1/links/pause", kAlter, operate(Kind::kPause, {})},
      {"POST", "/v1/links/resume", kAlter, operate(Kind::kResume, of_resume)},
      {"POST", "/v1/links/promote", kAlter, operate(Kind::kPromote, of_promote)},
      {"POST", "/v1/links/delete", kAlter, operate(Kind::kDelete, {})},
  };
}

}  // namespace chronik::admin
