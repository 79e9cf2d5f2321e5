// SPDX-License-Identifier: Apache-2.0
// The JSON of the balancer's reports.
#include "kernel/admin/json.h"
#include "kernel/admin/render.h"

namespace chronik::admin {
namespace {

Json::Value MovesAsJson(const std::vector<model::MoveReport>& moves) {
  Json::Value out(Json::arrayValue);
  for (const model::MoveReport& move : moves) {
    Json::Value& one = out.append(Json::Value());
    one["topic"] = move.topic;
    one["partition"] = move.partition.value;
    one["from"] = Nodes(move.from);
    one["to"] = Nodes(move.to);
    one["cause"] = metadata::NameOf(move.cause);
  }
  return out;
}

Json::Value ObstacleAsJson(const model::Obstacle& obstacle) {
  Json::Value out;
  out["kind"] = obstacle.kind;
  out["message"] = obstacle.message;
  return out;
}

}  // namespace

std::string RenderBalance(const model::BalanceReport& report) {
  Json::Value out;
  out["state"] = report.state;
  out["pinned"] = Json::UInt64(report.pinned);
  out["moving"] = Json::UInt64(report.moving);
  out["in_progress"] = MovesAsJson(report.in_progress);
  out["planned"] = MovesAsJson(report.planned);
  out["nodes"] = out["obstacles"] = Json::Value(Json::arrayValue);
  for (const model::Obstacle& obstacle : report.obstacles) out["obstacles"].append(ObstacleAsJson(obstacle));
  for (const model::NodeBalance& node : report.nodes) {
    Json::Value& one = out["nodes"].append(Json::Value());
    one["id"] = Number(node.id);
    one["state"] = node.state;
    one["replicas"] = Json::UInt64(node.replicas);
    one["preferred"] = Json::UInt64(node.preferred);
    one["leaders"] = Json::UInt64(node.leaders);
    one["disk_percent"] = node.disk_percent ? Json::Value(*node.disk_percent) : Json::Value();
  }
  return Text(out);
}

std::string RenderPlacement(const model::PlacementReport& report) {
  Json::Value out = ObstacleAsJson(report.partition);
  out["replicas"] = Nodes(report.replicas);
  out["last_move"] = report.last_move ? Json::Value(metadata::NameOf(*report.last_move)) : Json::Value();
  out["nodes"] = Json::Value(Json::arrayValue);
  for (const model::PlacementReport::Candidate& candidate : report.nodes)
    out["nodes"].append(ObstacleAsJson(candidate.rule))["id"] = Number(candidate.node);
  return Text(out);
}

}  // namespace chronik::admin
