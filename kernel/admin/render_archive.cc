// SPDX-License-Identifier: Apache-2.0
// The JSON of the archive's status.
#include <algorithm>

#include "kernel/admin/json.h"
#include "kernel/admin/render.h"

namespace chronik::admin {
namespace {

const char* ArchiveState(const model::ClusterReport& cluster) {
  if (!cluster.has_sink) return "off";
  if (cluster.cluster_version < metadata::kArchiveVersion) return "needs_upgrade";
  const auto fails = [](const model::MemberReport& member) { return member.archive && !member.archive->error.empty(); };
  return std::ranges::any_of(cluster.members, fails) ? "failing" : "working";
}

}  // namespace

std::string RenderArchive(const model::ClusterReport& cluster, const std::vector<model::PartitionReport>& partitions) {
  Json::Value out;
  out["state"] = ArchiveState(cluster);
  out["complete"] = std::ranges::all_of(cluster.members, &model::MemberReport::alive) &&
                    std::ranges::none_of(partitions, &model::PartitionReport::stuck);
  out["cluster_id"] = cluster.cluster_id;
  out["nodes"] = out["partitions"] = Json::Value(Json::arrayValue);
  for (const model::MemberReport& member : cluster.members) {
    Json::Value& one = out["nodes"].append(Json::Value());
    const std::optional<model::ArchiveCondition>& archive = member.archive;
    one["id"] = Number(member.id);
    one["lag_seconds"] = archive ? Json::Value(Json::UInt64(archive->lag_seconds)) : Json::Value();
    one["pending_bytes"] = archive ? Json::Value(Json::UInt64(archive->pending_bytes)) : Json::Value();
    one["error"] = archive && !archive->error.empty() ? Json::Value(archive->error) : Json::Value();
  }
  for (const model::PartitionReport& partition : partitions) {
    if (!partition.local) continue;
    Json::Value& one = out["partitions"].append(Json::Value());
    one["topic"] = partition.topic;
    one["partition"] = partition.partition.value;
    one["log_start_offset"] = Json::Int64(partition.local->log_start_offset.value);
    one["local_start_offset"] = Json::Int64(partition.local->local_start_offset.value);
    one["archived_offset"] = Json::Int64(partition.local->archived_offset.value);
    one["high_watermark"] = Json::Int64(partition.local->high_watermark.value);
    one["chunks"] = Json::UInt64(partition.local->archived_chunks);
    one["bytes"] = Json::UInt64(partition.local->archived_bytes);
  }
  return Text(out);
}

}  // namespace chronik::admin
