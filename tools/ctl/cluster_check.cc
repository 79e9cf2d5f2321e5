// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/cluster_check.h"

#include <algorithm>
#include <format>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <utility>

#include "kernel/base/ascii.h"
#include "kernel/base/joined.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/listener_probe.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct ClusterCheckOptions {
  std::vector<std::string> listeners;  // empty: all
  Waiting waiting;
};

struct CheckedListener {
  AdvertisedListener listener;
  ProbeResult result;
};

struct ClusterCheck {
  bool Has(ProbeResult::Verdict verdict) const {
    return std::ranges::any_of(rows, [verdict](const auto& row) { return row.result.verdict == verdict; });
  }

  std::string cluster_id;
  std::vector<CheckedListener> rows;
};

using AddressesByNode = std::map<int32_t, std::string>;

// By the name of the listener.
struct Advertised {
  std::map<std::string, AddressesByNode> addresses;
  std::map<std::string, std::string> protocols;
};

Advertised ReadAdvertised(const Globals& globals) {
  const Json::Value advertised = GetAdmin(globals, "/v1/cluster/listeners");
  Advertised all;
  for (const Json::Value& one : advertised["listeners"]) {
    const std::string name = one["name"].asString();
    all.addresses[name][one["node"].asInt()] = one["address"].asString();
    all.protocols[name] = one["protocol"].asString();
  }
  if (all.addresses.empty()) throw Failure(kNotReachable, "no node has registered its listeners yet");
  return all;
}

void KeepChosenListeners(const std::vector<std::string>& chosen, std::map<std::string, AddressesByNode>& all) {
  if (chosen.empty()) return;
  const std::string names = Joined(std::views::keys(all));
  std::map<std::string, AddressesByNode> kept;
  for (const std::string& wanted : chosen) {
    const auto found =
        std::ranges::find_if(all, [&wanted](const auto& one) { return ToLower(one.first) == ToLower(wanted); });
    if (found == all.end()) throw Failure(kNotFound, std::format("there is no listener '{}', only {}", wanted, names));
    kept.insert(*found);
  }
  all = std::move(kept);
}

ProbeResult ProbeMember(const Globals& globals, const std::string& cluster_id, const Json::Value& member,
                        const AdvertisedListener& listener) {
  if (!member["registered"].asBool()) return {ProbeResult::Verdict::kBroken, "the node has not joined yet"};
  if (listener.address.empty()) return {ProbeResult::Verdict::kBroken, "the node has no such listener"};
  return ProbeListener(globals, cluster_id, listener);
}

ClusterCheck CheckAllListeners(const Globals& globals, const ClusterCheckOptions& options) {
  const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
  if (!cluster["serving"].asBool()) throw Failure(kNotReachable, "the broker has not joined its cluster yet");
  auto advertised = ReadAdvertised(globals);
  KeepChosenListeners(options.listeners, advertised.addresses);
  ClusterCheck check{cluster["cluster_id"].asString(), {}};
  for (auto& [name, addresses] : advertised.addresses) {
    // In parallel, because each silent node takes the whole timeout.
    std::vector<std::pair<AdvertisedListener, std::future<ProbeResult>>> probes;
    for (const Json::Value& member : cluster["members"]) {
      const int32_t node = member["id"].asInt();
      const AdvertisedListener listener{node, name, advertised.protocols[name], addresses[node]};
      probes.emplace_back(listener, std::async(std::launch::async, ProbeMember, std::cref(globals), check.cluster_id,
                                               member, listener));
    }
    for (auto& [listener, probe] : probes) check.rows.push_back({listener, probe.get()});
  }
  return check;
}

const char* VerdictName(ProbeResult::Verdict verdict) {
  if (verdict == ProbeResult::Verdict::kPassed) return "ok";
  return verdict == ProbeResult::Verdict::kBroken ? "failed" : "unchecked";
}

void PrintClusterCheck(const Globals& globals, const ClusterCheck& check) {
  Json::Value out;
  out["cluster_id"] = check.cluster_id;
  Table table({"NODE", "LISTENER", "ADDRESS", "RESULT"});
  for (const auto& [listener, result] : check.rows) {
    const std::string verdict = VerdictName(result.verdict);
    Json::Value& one = out["listeners"].append(Json::Value());
    one["node"] = listener.node;
    one["name"] = listener.name;
    one["protocol"] = listener.protocol;
    one["address"] = listener.address;
    one["result"] = verdict;
    one["detail"] = result.detail;
    table.Add({std::to_string(listener.node), listener.name, listener.address.empty() ? "-" : listener.address,
               result.detail.empty() ? verdict : verdict + ": " + result.detail});
  }
  PrintOutcome(globals, out, table);
}

int RunClusterCheck(const Globals& globals, const ClusterCheckOptions& options) {
  ClusterCheck check;
  const auto passes = [&] {
    check = CheckAllListeners(globals, options);
    return !check.Has(ProbeResult::Verdict::kBroken);
  };
  const bool passed = options.waiting.wait ? WaitUntil(options.waiting, passes) : passes();
  PrintClusterCheck(globals, check);
  if (!passed) return options.waiting.wait ? kNotInTime : kUnhealthy;
  if (!check.Has(ProbeResult::Verdict::kUnchecked)) return kOk;
  throw Failure(kFailed, "some listeners are not fully checked; pass a --profile for them, or choose with --listener");
}

}  // namespace

void AddClusterCheck(CLI::App* cluster, const LinePtr& line) {
  const auto options = std::make_shared<ClusterCheckOptions>();
  CLI::App* const check =
      AdminCommand(cluster, "check",
                   "Connects from this machine to each advertised listener, and checks its certificate, node and "
                   "cluster; exit code 10 if one fails, and 1 if one needs another profile",
                   line, [options](Line& l) { return RunClusterCheck(l.globals, *options); });
  check->add_option("--listener", options->listeners, "Only the listener of this name; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME");
  AddWaiting(check, &options->waiting, "no listener fails");
}

}  // namespace chronik::ctl
