// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/recovery/surveyor.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <string_view>
#include <system_error>

#include "kernel/config/settings.h"
#include "kernel/main/identity.h"
#include "tools/ctl/cluster.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/where.h"

namespace chronik::ctl::recovery {
namespace {

// The rest of `text` after `mark`; empty if it has no such mark.
std::string TextAfter(const std::string& text, std::string_view mark) {
  const size_t at = text.find(mark);
  return at == std::string::npos ? "" : text.substr(at + mark.size());
}

Globals RouteTo(Globals globals, const Json::Value& cluster, const Json::Value& member) {
  if (member["id"] == cluster["node_id"]) return globals;
  globals.remote = true;
  globals.bootstrap =
      config::HostPort{member["host"].asString(), static_cast<uint16_t>(member["port"].asUInt())}.ToString();
  globals.destination = {cluster["cluster_id"].asString(), member["id"].asInt(), true};
  return globals;
}

// During a reassignment, the original replicas may be the only ones with data.
std::set<int32_t> HoldersOf(const Json::Value& partition) {
  std::set<int32_t> nodes;
  for (const char* list : {"replicas", "previous"}) {
    for (const Json::Value& node : partition[list]) nodes.insert(node.asInt());
  }
  return nodes;
}

// A new file system has lost+found, and a node that was emptied has hidden folders.
bool IsEmptyDirectory(const std::filesystem::path& directory) {
  std::error_code error;
  const std::filesystem::directory_iterator entries(directory, error);
  return !error && std::ranges::all_of(entries, [](const std::filesystem::directory_entry& entry) {
    const std::string name = entry.path().filename();
    return name.starts_with('.') || name == "lost+found";
  });
}

// A leader notices the loss of its majority only after an election timeout.
bool HasMetadataLeader(const Json::Value& cluster, const std::set<int32_t>& absent) {
  const Json::Value& voters = cluster["metadata"]["voters"];
  size_t alive = 0;
  for (const Json::Value& voter : voters) alive += absent.contains(voter.asInt()) ? 0 : 1;
  return !cluster["metadata"]["leader"].isNull() && (voters.empty() || 2 * alive > voters.size());
}

}  // namespace

bool IsAboutToLoseLeader(const Json::Value& partition, const Json::Value& cluster) {
  if (partition["leader"] != cluster["node_id"] || partition["local"].isNull()) return false;
  if (partition["local"]["role"].asString() != "leader") return true;
  size_t voters = 1;
  size_t alive = 1;
  for (const Json::Value& follower : partition["local"]["followers"]) {
    if (follower["learner"].asBool()) continue;
    ++voters;
    for (const Json::Value& member : cluster["members"])
      alive += member["id"] == follower["node"] && member["alive"].asBool() ? 1 : 0;
  }
  return alive <= voters / 2;
}

Surveyor::Surveyor(const Globals& globals) : cluster_(GetAdmin(globals, "/v1/cluster")) {
  routes_[node()] = globals;
  for (const Json::Value& member : cluster_["members"]) {
    if (member["alive"].asBool()) routes_[member["id"].asInt()] = RouteTo(globals, cluster_, member);
  }
}

Json::Value Surveyor::Get(int32_t node, const std::string& path) {
  try {
    if (routes_.contains(node) && !silent_.contains(node)) return GetAdmin(routes_.at(node), path);
  } catch (const Failure& failure) {
    silent_[node] = failure.what();
  }
  return {};
}

// The preview is a refusal whose text has the figures. A broker of release 0.5.0 tells them in no other way.
Copy Surveyor::Preview(int32_t node, const std::string& path) {
  Copy copy{.node = node, .route = path};
  try {
    if (silent_.contains(node)) return copy;
    copy.detail = AskAdmin(routes_.at(node), "POST", path, R"({"accept_loss": false})").body["message"].asString();
  } catch (const Failure& failure) {
    copy.detail = silent_[node] = failure.what();
    return copy;
  }
  copy.state = TextAfter(copy.detail, "say accept_loss").empty() ? Copy::State::kRefused : Copy::State::kUsable;
  if (copy.detail.contains("this node is not among them")) copy.state = Copy::State::kEmpty;
  copy.archive_unread = copy.detail.starts_with("its archive may have more");
  if (const std::string end = TextAfter(copy.detail, "offsets below "); !end.empty()) copy.end_offset = std::stoll(end);
  if (const std::string last = TextAfter(copy.detail, "entries up to "); last.contains(" of term "))
    copy.last_entry = {std::stoull(TextAfter(last, " of term ")), std::stoull(last)};
  if (const std::string other = TextAfter(copy.detail, ". But node "); other.contains(" has more of it than "))
    copy.outranked_by = std::stoi(other);
  copy.from_archive = !TextAfter(copy.detail, "alone from its archive").empty();
  return copy;
}

// The broker refuses unless the cluster is stretched, and a group has lost its majority.
std::optional<Copy> Surveyor::PreviewFailover() {
  Copy failover = Preview(node(), "/v1/datacenters/failover");
  if (failover.state != Copy::State::kUsable) return std::nullopt;
  failover.detail = LossIn(failover.detail).value_or(failover.detail);
  return failover;
}

AdminAnswer Surveyor::Recover(const Copy& copy, const std::string& name) {
  return PostWithLoss(routes_.at(copy.node), copy.route, {}, true, name + ": ");
}

std::vector<Copy> Surveyor::CopiesOf(const Json::Value& partition) {
  const std::string path =
      "/v1/partitions/" + Escape(partition["topic"].asString()) + "/" + partition["partition"].asString() + "/recover";
  std::vector<Copy> copies;
  for (const int32_t holder : HoldersOf(partition)) {
    if (routes_.contains(holder)) copies.push_back(Preview(holder, path));
  }
  return copies;
}

// The warning reads "store 'NAME' keeps the logs of groups 7, 8".
void Surveyor::AddSetAsideLogs(const Json::Value& warning, const Json::Value& partitions, Survey& survey) {
  const std::string named = TextAfter(warning["message"].asString(), "store '");
  std::istringstream groups(TextAfter(named, "groups "));
  uint64_t group = 0;
  for (char comma = ','; comma == ',' && groups >> group; groups >> comma) {
    for (const Json::Value& partition : partitions) {
      if (partition["group"].asUInt64() != group) continue;
      const std::string topic = partition["topic"].asString();
      const Json::Value at_leader = Get(partition["leader"].asInt(), "/v1/partitions?topic=" + Escape(topic));
      const Json::Value& end = at_leader["partitions"][partition["partition"].asUInt()]["local"]["log_end_offset"];
      survey.set_aside.push_back({warning.get("node", node()).asInt(), named.substr(0, named.find('\'')), topic,
                                  partition["partition"].asInt(), !end.isNull() && end.asInt64() == 0});
    }
  }
}

Survey Surveyor::Take() {
  Survey survey{.node = node()};
  const Json::Value health = GetAdmin(routes_.at(node()), "/v1/cluster/health");
  for (const Json::Value& reason : health["reasons"]) {
    survey.problems.push_back(reason["kind"].asString() + ": " + DescribeReason(reason));
    survey.conditions.insert(reason["kind"].asString());
  }
  for (const Json::Value& warning : health["warnings"]) {
    if (warning["kind"] == "awaits_replicas")
      survey.waiting[warning.get("node", node()).asInt()] = warning["message"].asString();
  }
  for (const Json::Value& member : cluster_["members"]) {
    if (!routes_.contains(member["id"].asInt())) survey.absent.insert(member["id"].asInt());
  }
  if (!survey.absent.empty()) survey.failover = PreviewFailover();
  if (!HasMetadataLeader(cluster_, survey.absent)) {
    survey.metadata = Preview(node(), "/v1/cluster/metadata/recover");
    return survey;
  }
  const Json::Value partitions = GetAdmin(routes_.at(node()), "/v1/partitions")["partitions"];
  std::set<int32_t> needed;
  for (const Json::Value& partition : partitions) {
    if (!partition["leader"].isNull() && !IsAboutToLoseLeader(partition, cluster_)) continue;
    survey.partitions.push_back({partition["topic"].asString(), partition["partition"].asInt(), CopiesOf(partition)});
    needed.merge(HoldersOf(partition));
  }
  std::set<int32_t> troubled;
  for (const Json::Value& reason : health["reasons"]) {
    if (reason["kind"] == "store_offline") troubled.insert(reason.get("node", node()).asInt());
  }
  for (const int32_t id : troubled) {
    const Json::Value listed = Get(id, "/v1/stores");
    for (const Json::Value& store : listed["stores"]) {
      if (store["state"] != "online" && store["state"] != "unused")
        survey.stores.push_back({id, store["name"].asString(), store["state"].asString(), needed.contains(id)});
    }
  }
  for (const Json::Value& warning : health["warnings"]) {
    if (warning["kind"] == "logs_set_aside") AddSetAsideLogs(warning, partitions, survey);
  }
  survey.unasked = silent_;
  return survey;
}

Survey TakeSurvey(const Globals& globals) {
  try {
    GetAdmin(globals, "/v1/version");
  } catch (const Failure& failure) {
    if (failure.code != kNotReachable || globals.remote || !globals.admin.empty()) throw;
    const std::string directory = DataDirectory(globals);
    if (IsEmptyDirectory(directory))
      return {.self = Survey::Self::kEmpty, .problems = {"no broker runs on " + directory + ", which has no data"}};
    const auto identity = main::ReadIdentity(directory);
    if (!identity.ok() || identity->retired) throw;
    const bool is_old = identity->life.stamps.exposed_by != NodeId(0);
    return {.node = static_cast<int32_t>(identity->node.value),
            .self = is_old ? Survey::Self::kOldCopy : Survey::Self::kStopped,
            .problems = {is_old ? "this node's data directory is an old copy" : failure.what()}};
  }
  return Surveyor(globals).Take();
}

}  // namespace chronik::ctl::recovery
