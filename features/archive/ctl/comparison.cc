// SPDX-License-Identifier: Apache-2.0
#include "features/archive/ctl/comparison.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <map>
#include <thread>
#include <vector>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// A leader reports a chunk shortly before the sink has the manifest that names it.
constexpr int kComparisons = 5;
constexpr std::chrono::seconds kComparisonPause{1};

// Returns why the cluster cannot be compared, or else nothing.
std::string AskForEnds(const Globals& globals, const std::string& cluster_id, Json::Value& ends) try {
  ends = GetAdmin(globals, "/v1/archive/ends");
  return ends["cluster_id"] == cluster_id ? "" : "the broker belongs to cluster " + Text(ends["cluster_id"]);
} catch (const Failure& failure) {
  return failure.code == kNotReachable ? "no broker answers" : failure.what();
}

// Sets "sink_offset" in each row. Returns whether the sink has all that the cluster has uploaded.
bool ReadSinkEnds(sink::Sink& sink, const std::string& cluster_id, std::vector<Json::Value>& rows) {
  restore::Catalog catalog(sink);
  if (const Status loaded = catalog.Load(); !loaded.ok()) throw Failure(kFailed, loaded.error().message);
  bool current = true;
  for (Json::Value& row : rows) {
    if (row.isMember("sink_offset") && row["sink_offset"].asInt64() >= row["archived_offset"].asInt64()) continue;
    const auto manifest = catalog.ReadManifest(cluster_id, GroupId(row["group"].asUInt64()));
    if (!manifest.ok() && !restore::IsDamage(manifest.error())) throw Failure(kFailed, manifest.error().message);
    row["sink_offset"] = Json::Int64{manifest.ok() ? manifest->end.offset.value : 0};
    current = current && row["sink_offset"].asInt64() >= row["archived_offset"].asInt64();
  }
  return current;
}

void AddComparison(const Json::Value& row, Json::Value& out) {
  Json::Value named;
  named["topic"] = row["topic"];
  named["partition"] = row["partition"];
  const int64_t archived = row["sink_offset"].asInt64();
  if (archived < row["archived_offset"].asInt64()) {
    out["problems"].append(named)["message"] = std::format(
        "the sink ends at offset {}, but the cluster has uploaded up to {}", archived, Text(row["archived_offset"]));
  }
  const bool has_leader = row["end_offset"].asInt64() >= 0;
  if (has_leader && row["end_offset"].asInt64() <= archived) return;
  named["archived_offset"] = Json::Int64{archived};
  named["end_offset"] = has_leader ? row["end_offset"] : Json::Value();
  out["pending"].append(named);
}

// A leader commits a chunk before the sink has its manifest. So what the sink had before the leaders were asked, and
// they do not know, is from another history.
void AddForeignUploads(const Globals& globals, const std::string& cluster_id, const std::vector<Json::Value>& rows,
                       Json::Value& out) {
  std::map<uint64_t, int64_t> ahead;  // the sink's end, by group
  for (const Json::Value& row : rows) {
    if (row["sink_offset"].asInt64() > row["archived_offset"].asInt64())
      ahead[row["group"].asUInt64()] = row["sink_offset"].asInt64();
  }
  Json::Value ends;
  if (ahead.empty() || !AskForEnds(globals, cluster_id, ends).empty()) return;
  for (const Json::Value& row : ends["partitions"]) {
    const auto sink = ahead.find(row["group"].asUInt64());
    const int64_t uploaded = row["archived_offset"].asInt64();
    if (sink == ahead.end() || uploaded < 0 || sink->second <= uploaded) continue;
    Json::Value& problem = out["problems"].append(Json::Value());
    problem["topic"] = row["topic"];
    problem["partition"] = row["partition"];
    problem["message"] = std::format(
        "the sink ends at offset {}, but the cluster has uploaded only up to {}. The rest is from another copy of the "
        "cluster; see `chronikctl archive take-over`",
        sink->second, uploaded);
  }
}

}  // namespace

void CompareWithCluster(const Globals& globals, sink::Sink& sink, const std::string& cluster_id,
                        const std::string& topic, Json::Value& out) {
  Json::Value ends;
  const std::string obstacle = AskForEnds(globals, cluster_id, ends);
  out["compared"] = obstacle.empty();
  out["not_compared_because"] = obstacle.empty() ? Json::Value() : obstacle;
  out["pending"] = Json::Value(Json::arrayValue);
  if (!obstacle.empty()) return;
  std::vector<Json::Value> rows(ends["partitions"].begin(), ends["partitions"].end());
  std::erase_if(rows, [&topic](const Json::Value& row) { return !topic.empty() && row["topic"] != topic; });
  for (int attempt = 1; !ReadSinkEnds(sink, cluster_id, rows) && attempt < kComparisons; ++attempt)
    std::this_thread::sleep_for(kComparisonPause);
  for (const Json::Value& row : rows) AddComparison(row, out);
  AddForeignUploads(globals, cluster_id, rows, out);
}

std::string DescribeReach(const Json::Value& out) {
  const std::string newest = out["newest_record"].isNull()
                                 ? "the archive has no record"
                                 : "the archive goes up to a record of " + Text(out["newest_record"]);
  if (out["compared"] == false)
    return newest + "; it was not compared with the cluster, as " + Text(out["not_compared_because"]);
  if (out["pending"].empty()) return newest + "; the running cluster has no later one";
  int64_t offsets = 0;
  size_t leaderless = 0;
  for (const Json::Value& row : out["pending"]) {
    if (row["end_offset"].isNull()) {
      ++leaderless;
    } else {
      offsets += row["end_offset"].asInt64() - row["archived_offset"].asInt64();
    }
  }
  return std::format(
      "{}; a restore would lack {} offsets of the running cluster{}; see `chronikctl archive flush`", newest, offsets,
      leaderless > 0 ? std::format(", and perhaps more in {} partitions without a leader", leaderless) : "");
}

}  // namespace chronik::ctl
