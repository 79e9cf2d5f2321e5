// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/link_routes.h"

#include <algorithm>
#include <string>
#include <vector>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/admin/named_body.h"
#include "kernel/link/planner.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::admin {
namespace {

Json::Value TextList(const std::vector<std::string>& texts) {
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
    out["seconds_left"] = lag == 0                          ? 0
                          : lag < 0 || gain_per_second <= 0 ? Json::Value()
                                                            : Json::Int64{lag / gain_per_second + 1};
  }

  int64_t offset = 0;
  int64_t lag = 0;
  int64_t lag_ms = 0;
  int64_t gain_per_second = 0;
};

Json::Value RenderLinkedTopic(const metadata::Topic& topic, const link::Reports& reports, LinkProgress& total) {
  const metadata::TopicSettings settings = metadata::SettingsOf(topic.configs);
  Json::Value out;
  out["name"] = topic.name;
  out["phase"] = NameOf(settings.link);
  out["partitions"] = Json::UInt64{topic.partitions.size()};
  out["compacted"] = settings.compact;
  out["problems"] = Json::arrayValue;
  LinkProgress progress;
  for (size_t i = 0; i < topic.partitions.size() && IsReadOnly(settings.link); ++i) {
    const link::CopyReport report = reports.Of(topic.partitions[i].group);
    progress.Add(report);
    total.Add(report);
    std::string problem = report.problem;
    if (problem.empty() && settings.link == metadata::LinkPhase::kDraining && !report.drained && report.lag == 0)
      problem = "waits until the source has no new records and no open transaction";
    if (!problem.empty()) out["problems"].append("partition " + std::to_string(i) + ": " + problem);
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
  out["topics"] = Json::arrayValue;
  LinkProgress total;
  for (const metadata::TopicPtr& topic : link::TopicsOf(*overview.image, link.name))
    out["topics"].append(RenderLinkedTopic(*topic, overview.reports, total));
  total.Render(out);
  return out;
}

void SurveyLink(broker::Admin& broker, const Request& request, Respond respond, bool only_check) {
  const auto parsed = ParseNamedBody(request, {{"source", Json::stringValue},
                                               {"source_config", Json::stringValue},
                                               {"topics", Json::stringValue},
                                               {"exclude", Json::stringValue},
                                               {"groups", Json::stringValue},
                                               {"acls", Json::booleanValue},
                                               {"rate", Json::intValue}});
  if (!parsed.ok()) return respond(BadRequest(parsed.error().message));
  const Json::Value& body = *parsed;
  const metadata::Link link{.name = body["name"].asString(),
                            .source = body["source"].asString(),
                            .credentials_file = body["source_config"].asString(),
                            .topics = body["topics"].asString(),
                            .exclude = body["exclude"].asString(),
                            .groups = body["groups"].asString(),
                            .acls = body["acls"].asBool(),
                            .bytes_per_second = body["rate"].asInt64()};
  broker.links().Create(link, only_check,
                        [only_check, respond = std::move(respond)](const Result<link::Survey>& survey) mutable {
                          if (!survey.ok()) return respond(Failed(survey.error()));
                          if (!only_check && !survey->remarks.problems.empty())
                            return respond(Failed({ErrorCode::kPolicyViolation, survey->remarks.problems.front()}));
                          Json::Value out;
                          out["source_cluster"] = survey->source_cluster;
                          out["topics"] = TextList(survey->topics);
                          out["groups"] = TextList(survey->groups);
                          out["problems"] = TextList(survey->remarks.problems);
                          out["notes"] = TextList(survey->remarks.notes);
                          respond({200, Text(out)});
                        });
}

// A change is answered with the list of links.
void OperateLink(broker::Admin& broker, const Request& request, Respond respond, link::Operation::Kind kind,
                 BodyFields fields = {}) {
  const auto parsed = ParseNamedBody(request, std::move(fields));
  if (!parsed.ok()) return respond(BadRequest(parsed.error().message));
  const Json::Value& body = *parsed;
  link::Operation operation{kind, body["name"].asString(), {}, body["accept_loss"].asBool()};
  for (const Json::Value& topic : body["topics"]) operation.topics.push_back(topic.asString());
  if (body.isMember("rate")) operation.bytes_per_second = body["rate"].asInt64();
  broker.links().Operate(std::move(operation), [&broker, respond = std::move(respond)](const Status& status) mutable {
    status.ok() ? ListLinks(broker, {}, std::move(respond)) : respond(Failed(status.error()));
  });
}

}  // namespace

void ListLinks(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.links().Describe([respond = std::move(respond)](Result<link::Overview> overview) mutable {
    if (!overview.ok()) return respond(Failed(overview.error()));
    Json::Value out;
    out["links"] = Json::arrayValue;
    overview->image->clients().links.ForEach([&](const std::string& name, const metadata::ConfigMap& values) {
      out["links"].append(RenderLink(metadata::LinkOf(name, values), *overview));
    });
    respond({200, Text(out)});
  });
}

void CheckLink(broker::Admin& broker, const Request& request, Respond respond) {
  SurveyLink(broker, request, std::move(respond), true);
}

void CreateLink(broker::Admin& broker, const Request& request, Respond respond) {
  SurveyLink(broker, request, std::move(respond), false);
}

void PauseLink(broker::Admin& broker, const Request& request, Respond respond) {
  OperateLink(broker, request, std::move(respond), link::Operation::Kind::kPause);
}

void ResumeLink(broker::Admin& broker, const Request& request, Respond respond) {
  OperateLink(broker, request, std::move(respond), link::Operation::Kind::kResume, {{"rate", Json::intValue}});
}

void PromoteLink(broker::Admin& broker, const Request& request, Respond respond) {
  OperateLink(broker, request, std::move(respond), link::Operation::Kind::kPromote,
              {{"topics", Json::arrayValue}, {"accept_loss", Json::booleanValue}});
}

void DeleteLink(broker::Admin& broker, const Request& request, Respond respond) {
  OperateLink(broker, request, std::move(respond), link::Operation::Kind::kDelete);
}

}  // namespace chronik::admin
