// SPDX-License-Identifier: Apache-2.0
#include "features/archive/node/archive_routes.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "kernel/admin/json.h"
#include "kernel/admin/json_rows.h"
#include "kernel/admin/partition_rounds.h"
#include "kernel/admin/render.h"
#include "kernel/controller/main/controller.h"

namespace chronik::admin {
namespace {

const char* ArchiveState(const model::ClusterReport& cluster) {
  if (!cluster.has_sink) return "off";
  const auto fails = [](const model::MemberReport& member) { return member.archive && !member.archive->error.empty(); };
  return std::ranges::any_of(cluster.members, fails) ? "failing" : "working";
}

std::string RenderArchive(const model::ClusterReport& cluster, const std::vector<model::PartitionReport>& partitions) {
  Json::Value out;
  out["state"] = ArchiveState(cluster);
  out["complete"] = std::ranges::all_of(cluster.members, &model::MemberReport::alive) &&
                    std::ranges::none_of(partitions, &model::PartitionReport::stuck);
  out["cluster_id"] = cluster.cluster_id;
  out["nodes"] = Json::Value(Json::arrayValue);
  for (const model::MemberReport& member : cluster.members) {
    Json::Value& one = out["nodes"].append(Json::Value());
    const std::optional<model::ArchiveCondition>& archive = member.archive;
    one["id"] = Number(member.id);
    one["lag_seconds"] = archive ? Json::Value(Json::UInt64(archive->lag_seconds)) : Json::Value();
    one["pending_bytes"] = archive ? Json::Value(Json::UInt64(archive->pending_bytes)) : Json::Value();
    one["error"] = archive && !archive->error.empty() ? Json::Value(archive->error) : Json::Value();
  }
  constexpr size_t kRowBytes = 256;
  JsonRows rows(out, "partitions", partitions.size() * kRowBytes);
  for (const model::PartitionReport& partition : partitions) {
    if (!partition.local) continue;
    rows.OpenObject();
    rows.String("topic", partition.topic);
    rows.Integer("partition", partition.partition.value);
    rows.Integer("log_start_offset", partition.local->log_start_offset.value);
    rows.Integer("local_start_offset", partition.local->local_start_offset.value);
    rows.Integer("archived_offset", partition.local->archived_offset.value);
    rows.Integer("high_watermark", partition.local->high_watermark.value);
    rows.Integer("chunks", partition.local->archived_chunks);
    rows.Integer("bytes", partition.local->archived_bytes);
    rows.CloseObject();
  }
  return std::move(rows).Finish();
}

std::string RenderUnarchived(const std::vector<undelete::Unarchived>& all) {
  Json::Value out;
  out["pending"] = Json::arrayValue;
  for (const undelete::Unarchived& one : all) {
    Json::Value& row = out["pending"].append(Json::Value());
    row["topic"] = one.topic.empty() ? Json::Value() : one.topic;
    row["partition"] = one.partition.value;
    row["archived_offset"] = Json::Int64{one.archived.value};
    row["end_offset"] = Json::Int64{one.end.value};
    row["problem"] = one.problem;
  }
  return Text(out);
}

std::string RenderEnds(const undelete::ClusterEnds& ends) {
  Json::Value out;
  out["cluster_id"] = ends.image->cluster_id();
  constexpr size_t kRowBytes = 128;
  JsonRows rows(out, "partitions", ends.image->partition_count() * kRowBytes);
  ends.image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const GroupId group = topic->partitions[i].group;
      const bool led = ends.leaders.by_group.contains(group);
      const undelete::Report report = ends.leaders.Of(group);
      rows.OpenObject();
      rows.String("topic", topic->name);
      rows.Integer("partition", static_cast<int64_t>(i));
      rows.Integer("group", static_cast<int64_t>(group.value));
      rows.Integer("archived_offset", led ? report.archived.end.value : -1);
      rows.Integer("end_offset", led ? report.end.value : -1);
      rows.CloseObject();
    }
  });
  return std::move(rows).Finish();
}

}  // namespace

Routes ArchiveRoutes(broker::BrokerNode& node, undelete::Service& service) {
  const auto rounds = std::make_shared<PartitionRounds>(node.admin(), *node.controller().context().environment.reports);
  const auto describe = [&node, rounds](const Request&, Responder reply) {
    node.admin().DescribeCluster(rounds->Judging(std::move(reply), [](const auto& cluster, const auto& partitions) {
      return Response{200, RenderArchive(cluster, partitions)};
    }));
  };
  const auto take_over = [&node](const Request&, Responder reply) {
    reply.Run(std::bind_front(&controller::Controller::TakeOverArchive, &node.controller()),
              [] { return RenderFlag("taken_over", true); });
  };
  const auto flush = [&service](const Request&, Responder reply) {
    reply.Run(std::bind_front(&undelete::Service::Flush, &service), RenderUnarchived);
  };
  const auto ends = [&service](const Request&, Responder reply) {
    reply.Run(std::bind_front(&undelete::Service::DescribeEnds, &service), RenderEnds);
  };
  return {
      {"GET", "/v1/archive", Right::kDescribe, describe},
      {"GET", "/v1/archive/ends", Right::kDescribe, ends},
      {"POST", "/v1/archive/flush", Right::kAlter, flush, {.body = Body::kRefused}},
      {"POST", "/v1/archive/take-over", Right::kAlter, take_over, {.body = Body::kRefused}},
  };
}

}  // namespace chronik::admin
