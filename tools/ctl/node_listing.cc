// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/node_listing.h"

#include <algorithm>
#include <functional>
#include <iostream>

#include "kernel/base/size_text.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

void AddRowsOfNode(const Globals& node, const NodeListing& listing, std::vector<Json::Value>& rows, Json::Value& out) {
  const Json::Value answer = GetAdmin(node, listing.target);
  out["nodes"].append(answer["node"]);
  for (const Json::Value& row : answer[listing.rows]) rows.emplace_back(row)["node"] = answer["node"];
}

Table TableOfListing(const NodeListing& listing, const Json::Value& rows) {
  std::vector<std::string> titles;
  for (const auto& [title, field] : listing.columns) titles.push_back(title);
  Table table(std::move(titles));
  for (const Json::Value& row : rows) {
    std::vector<std::string> cells;
    for (const auto& [title, field] : listing.columns) {
      const std::string text = field.ends_with("bytes_per_second") ? SizeText(row[field].asUInt64()) : Text(row[field]);
      cells.push_back(text.empty() ? "-" : text);
    }
    table.Add(std::move(cells));
  }
  return table;
}

}  // namespace

Json::Value ReadNodeListing(const Globals& globals, const NodeListing& listing) {
  std::vector<Json::Value> rows;
  Json::Value out;
  out["nodes"] = out["unreachable"] = out[listing.rows] = Json::arrayValue;
  const bool all = globals.remote && globals.broker == 0;
  if (all) {
    const KafkaCluster cluster(globals);
    const Json::Value known = GetAdmin(globals, "/v1/cluster");  // Kafka's Metadata leaves out the nodes that are down
    for (const Json::Value& member : known["members"]) {
      if (!member["registered"].asBool()) continue;
      const int32_t broker = member["id"].asInt();
      try {
        AddRowsOfNode(cluster.At(broker), listing, rows, out);
      } catch (const Failure& failure) {
        if (failure.code != kNotReachable && failure.code != kNotFound) throw;
        std::println(std::cerr, "chronikctl: node {} is left out: {}", broker, failure.what());
        out["unreachable"].append(broker);
      }
    }
  } else {
    AddRowsOfNode(globals, listing, rows, out);
  }
  std::ranges::stable_sort(rows, std::greater(),
                           [&](const Json::Value& row) { return row[listing.ranked_by].asInt64(); });
  rows.resize(std::min(rows.size(), listing.limit));
  if (listing.ascending) std::ranges::reverse(rows);
  for (Json::Value& row : rows) out[listing.rows].append(std::move(row));
  return out;
}

int PrintNodeListing(const Globals& globals, const NodeListing& listing) {
  const Json::Value out = ReadNodeListing(globals, listing);
  PrintOutcome(globals, out, TableOfListing(listing, out[listing.rows]));
  if (!globals.remote && !globals.json())
    std::println(std::cerr, "chronikctl: these are of node {} alone; a profile with the cluster's address asks all",
                 Text(out["nodes"]));
  return out["unreachable"].empty() ? kOk : kNotReachable;
}

}  // namespace chronik::ctl
