// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/datacenter_routes.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/admin/render.h"

namespace chronik::admin {
namespace {

constexpr std::chrono::seconds kSwitchTimeout{10};
constexpr std::chrono::seconds kFailoverTimeout{5};  // short, because the caller repeats it

Json::Value MillisecondsOrNull(const std::optional<Duration>& duration) {
  if (!duration) return {};
  return Json::Int64{std::chrono::ceil<std::chrono::milliseconds>(*duration).count()};
}

Json::Value NameOrNull(const std::string& name) { return name.empty() ? Json::Value() : name; }

std::string RenderDatacenters(const model::DatacentersReport& report) {
  Json::Value out;
  out["state"] = report.state;
  out["local"] = NameOrNull(report.local);
  out["primary"] = NameOrNull(report.primary);
  out["replication_mode"] = metadata::NameOf(report.mode);
  out["misplaced"] = Json::UInt64{report.misplaced};
  out["led_away"] = Json::UInt64{report.led_away};
  out["datacenters"] = out["obstacles"] = Json::Value(Json::arrayValue);
  for (const model::Obstacle& obstacle : report.obstacles) {
    Json::Value& one = out["obstacles"].append(Json::Value());
    one["kind"] = obstacle.kind;
    one["message"] = obstacle.message;
  }
  for (const model::DatacenterReport& datacenter : report.datacenters) {
    Json::Value& one = out["datacenters"].append(Json::Value());
    one["name"] = datacenter.name;
    one["nodes"] = Nodes(datacenter.nodes);
    one["connected"] = Nodes(datacenter.connected);
    one["given_up"] = Nodes(datacenter.given_up);
    one["leaders"] = Json::UInt64{datacenter.leaders};
    one["lag_ms"] = MillisecondsOrNull(datacenter.lag);
    one["silent_ms"] = MillisecondsOrNull(datacenter.silent_for);
  }
  return Text(out);
}

std::string RenderFailover(const model::FailoverReport& report) {
  Json::Value out;
  out["primary"] = report.primary;
  out["given_up"] = Nodes(report.given_up);
  out["lost"] = Json::UInt64{report.lost};
  return Text(out);
}

}  // namespace

void DescribeDatacenters(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.DescribeCluster([respond = std::move(respond)](const model::ClusterReport& report) mutable {
    respond({200, RenderDatacenters(report.datacenters)});
  });
}

void SwitchDatacenter(broker::Admin& broker, const Request& request, Respond respond) {
  const Json::Value body = ParseObject(request.body);
  if (body.size() != 1 || !body["primary"].isString())
    return respond(BadRequest(R"(the body must be {"primary": NAME})"));
  broker.SwitchDatacenter(body["primary"].asString(), kSwitchTimeout,
                          [body, respond = std::move(respond)](const Status& status) mutable {
                            respond(status.ok() ? Response{200, Text(body)} : Failed(status.error()));
                          });
}

void FailOver(broker::Admin& broker, const Request& request, Respond respond) {
  const Result<bool> accept_loss = ParseRecover(request.body);
  if (!accept_loss.ok()) return respond(Failed(accept_loss.error()));
  broker.FailOver(*accept_loss, kFailoverTimeout,
                  [respond = std::move(respond)](const Result<model::FailoverReport>& report) mutable {
                    respond(report.ok() ? Response{200, RenderFailover(*report)} : Failed(report.error()));
                  });
}

}  // namespace chronik::admin
