// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/api.h"

#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "kernel/admin/acl_routes.h"
#include "kernel/admin/audit.h"
#include "kernel/admin/datacenter_routes.h"
#include "kernel/admin/deleted_topic_routes.h"
#include "kernel/admin/errors.h"
#include "kernel/admin/health.h"
#include "kernel/admin/inventory.h"
#include "kernel/admin/json.h"
#include "kernel/admin/render.h"
#include "kernel/admin/store_routes.h"
#include "kernel/admin/uri.h"
#include "kernel/admin/user_routes.h"
#include "kernel/base/activity.h"

namespace chronik::admin {
namespace {

constexpr std::chrono::seconds kCommitTimeout{10};

// What stands at the {}s of a pattern if the path is of its form.
std::optional<std::vector<std::string>> Match(const std::vector<std::string>& pattern,
                                              const std::vector<std::string>& path) {
  if (pattern.size() != path.size()) return std::nullopt;
  std::vector<std::string> names;
  for (size_t i = 0; i < path.size(); ++i) {
    if (pattern[i] == "{}") {
      names.push_back(path[i]);
    } else if (pattern[i] != path[i]) {
      return std::nullopt;
    }
  }
  return names;
}

Callback<Result<model::LeaderInfo>> AnswerLeader(Respond respond) {
  return [respond = std::move(respond)](const Result<model::LeaderInfo>& leader) mutable {
    respond(leader.ok() ? Response{200, RenderLeader(*leader)} : Failed(leader.error()));
  };
}

Callback<Status> AnswerFlag(Respond respond, const char* name, bool value) {
  return [respond = std::move(respond), name, value](const Status& status) mutable {
    respond(status.ok() ? Response{200, RenderFlag(name, value)} : Failed(status.error()));
  };
}

std::optional<int64_t> ToNumber(const std::string& text, int64_t max) {
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value < 0 || value > max) return std::nullopt;
  return value;
}

}  // namespace

const std::vector<Api::Route>& Api::Routes() {
  constexpr bool kSecretBody = true;
  static const std::vector<Route> routes = {
      {"GET", "/v1/cluster", &Api::Cluster},
      {"GET", "/v1/cluster/health", &Api::Health},
      {"GET", "/v1/cluster/upgrade", &Api::Upgrade},
      {"POST", "/v1/cluster/upgrade/finalize", &Api::Finalize},
      {"GET", "/v1/partitions", &Api::Partitions},
      {"POST", "/v1/partitions/{}/{}/transfer", &Api::Transfer},
      {"POST", "/v1/partitions/{}/{}/recover", &Api::RecoverPartition},
      {"POST", "/v1/cluster/metadata/recover", &Api::RecoverMetadata},
      {"POST", "/v1/brokers/{}/decommission", &Api::Decommission},
      {"POST", "/v1/brokers/{}/recommission", &Api::Recommission},
      {"POST", "/v1/brokers/{}/maintenance/begin", &Api::SetMaintenance<true>},
      {"POST", "/v1/brokers/{}/maintenance/end", &Api::SetMaintenance<false>},
      {"GET", "/v1/balance", &Api::Balance},
      {"POST", "/v1/balance/pause", &Api::SetPaused<true>},
      {"POST", "/v1/balance/resume", &Api::SetPaused<false>},
      {"POST", "/v1/balance/unpin", &Api::Unpin},
      {"GET", "/v1/partitions/{}/{}/placement", &Api::Explain},
      {"POST", "/v1/topics/{}/add-replicas", &Api::AddReplicas},
      {"GET", "/v1/datacenters", &Api::Forward<&DescribeDatacenters>},
      {"POST", "/v1/datacenters/switch", &Api::Forward<&SwitchDatacenter>},
      {"POST", "/v1/datacenters/failover", &Api::Forward<&FailOver>},
      {"GET", "/v1/stores", &Api::Forward<&ListStores>},
      {"POST", "/v1/stores/drain", &Api::Forward<&DrainStore>},
      {"POST", "/v1/stores/replace", &Api::Forward<&ReplaceStore>},
      {"POST", "/v1/stores/purge", &Api::Forward<&PurgeStore>},
      {"GET", "/v1/users", &Api::Forward<&ListUsers>},
      {"POST", "/v1/users/create", &Api::Forward<&CreateUser>, kSecretBody},
      {"POST", "/v1/users/set-password", &Api::Forward<&SetPassword>, kSecretBody},
      {"POST", "/v1/users/delete", &Api::Forward<&DeleteUser>, kSecretBody},
      {"GET", "/v1/acls", &Api::Forward<&ListAcls>},
      {"POST", "/v1/acls/create", &Api::Forward<&CreateAcls>},
      {"POST", "/v1/acls/delete", &Api::Forward<&DeleteAcls>},
      {"GET", "/v1/archive", &Api::Archive},
      {"POST", "/v1/archive/take-over", &Api::TakeOverArchive},
      {"GET", "/v1/deleted-topics", &Api::Forward<&ListDeletedTopics>},
      {"POST", "/v1/deleted-topics/restore", &Api::Forward<&RestoreDeletedTopic>},
      {"POST", "/v1/deleted-topics/purge", &Api::Forward<&PurgeDeletedTopic>},
      {"GET", "/v1/broker/safe-to-stop", &Api::SafeToStop},
      {"GET", "/v1/plugins", &Api::Plugins},
      {"GET", "/v1/config", &Api::Config},
      {"GET", "/v1/config/dynamic", &Api::Forward<&ListDynamicConfig>},
      {"GET", "/v1/groups", &Api::Forward<&ListGroups>},
      {"GET", "/v1/listings", &Api::Listings},
      {"GET", "/v1/version", &Api::Version},
  };
  return routes;
}

void Api::Add(const FeatureRoute& route) {
  if (route.listing) listings_.emplace_back(route.path);
  routes_.push_back({route.method, route.path,
                     [handle = route.handle](Api&, Call call) { handle(call.request, std::move(call.respond)); }});
}

void Api::Handle(Request request, Respond respond) {
  const std::vector<std::string> path = Segments(request.path);
  const auto audited = [&](std::string arguments) {
    if (audit_ == nullptr || request.method == "GET") return std::move(respond);
    return Audited(*audit_, request, std::move(arguments), std::move(respond));
  };
  std::string allowed;
  for (const Route& route : routes_) {
    auto names = Match(Segments(route.pattern), path);
    if (!names) continue;
    if (request.method == route.method) {
      NameActivity(route.pattern);
      Respond done = audited(route.secret_body ? "" : ArgumentsOf(request));
      return route.handler(*this, {std::move(request), *std::move(names), std::move(done)});
    }
    allowed += (allowed.empty() ? "" : ", ") + std::string(route.method);
  }
  if (allowed.empty()) return audited("")(ErrorResponse(404, "not_found", "there is nothing at " + request.path));
  Response refused = ErrorResponse(405, "method_not_allowed", request.path + " takes " + allowed);
  refused.allow = allowed;
  audited("")(std::move(refused));
}

void Api::Cluster(Call call) {
  broker_.DescribeCluster([respond = std::move(call.respond)](const model::ClusterReport& report) mutable {
    respond({200, RenderCluster(report)});
  });
}

Callback<model::ClusterReport> Api::JudgeWithPartitions(Respond respond, Judge judge) {
  return [this, route = CurrentActivity().name, respond = std::move(respond),
          judge = std::move(judge)](model::ClusterReport cluster) mutable {
    NameActivity(route);  // a peer's message may have completed the report
    partitions_.Ask("", [respond = std::move(respond), judge = std::move(judge), cluster = std::move(cluster)](
                            const Result<std::vector<model::PartitionReport>>& reports) mutable {
      respond(reports.ok() ? judge(cluster, *reports) : Failed(reports.error()));
    });
  };
}

void Api::Health(Call call) {
  broker_.DescribeCluster(JudgeWithPartitions(std::move(call.respond), [](const auto& cluster, const auto& partitions) {
    return Response{200, RenderHealth(WhatIsWrong(cluster, partitions), Warnings(cluster, partitions), partitions)};
  }));
}

void Api::SafeToStop(Call call) {
  if (facts_.retired && facts_.retired()) return call.respond({200, RenderReasons("safe", {})});
  broker_.DescribeConfirmedCluster(
      JudgeWithPartitions(std::move(call.respond), [](const auto& cluster, const auto& partitions) {
        const std::vector<Reason> reasons = WhyNotStop(cluster, partitions);
        return Response{reasons.empty() ? 200u : 409u, RenderReasons("safe", reasons)};
      }));
}

void Api::Partitions(Call call) {
  for (const auto& [name, value] : call.request.query) {
    if (name != "topic") return call.respond(BadRequest("unknown parameter '" + name + "'; there is topic=NAME"));
  }
  partitions_.Ask(call.request.query["topic"], [respond = std::move(call.respond)](const auto& reports) mutable {
    respond(reports.ok() ? Response{200, RenderPartitions(*reports)} : Failed(reports.error()));
  });
}

void Api::Transfer(Call call) {
  const std::optional<int64_t> partition = ToNumber(call.names[1], INT32_MAX);
  if (!partition) return call.respond(BadRequest("'" + call.names[1] + "' is no partition number"));
  const auto asked = ParseTransfer(call.request.body);
  if (!asked.ok()) return call.respond(Failed(asked.error()));
  broker_.TransferLeadership(call.names[0], PartitionId(static_cast<int32_t>(*partition)), asked->to, asked->timeout,
                             AnswerLeader(std::move(call.respond)));
}

void Api::RecoverPartition(Call call) {
  const std::optional<int64_t> partition = ToNumber(call.names[1], INT32_MAX);
  if (!partition) return call.respond(BadRequest("'" + call.names[1] + "' is no partition number"));
  const auto accept_loss = ParseRecover(call.request.body);
  if (!accept_loss.ok()) return call.respond(Failed(accept_loss.error()));
  broker_.RecoverPartition(call.names[0], PartitionId(static_cast<int32_t>(*partition)), *accept_loss,
                           AnswerLeader(std::move(call.respond)));
}

void Api::RecoverMetadata(Call call) {
  const auto accept_loss = ParseRecover(call.request.body);
  if (!accept_loss.ok()) return call.respond(Failed(accept_loss.error()));
  broker_.RecoverMetadata(*accept_loss, AnswerLeader(std::move(call.respond)));
}

void Api::Decommission(Call call) { SetLeaving(std::move(call), true); }

void Api::Recommission(Call call) { SetLeaving(std::move(call), false); }

void Api::SetLeaving(Call call, bool leaving) {
  const std::optional<int64_t> node = ToNumber(call.names[0], INT32_MAX);
  if (!node) return call.respond(BadRequest("'" + call.names[0] + "' is no node id"));
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.SetBrokerLeaving(NodeId(static_cast<uint64_t>(*node)), leaving, kCommitTimeout,
                           AnswerFlag(std::move(call.respond), "leaving", leaving));
}

template <bool kMaintenance>
void Api::SetMaintenance(Call call) {
  const std::optional<int64_t> node = ToNumber(call.names[0], INT32_MAX);
  if (!node) return call.respond(BadRequest("'" + call.names[0] + "' is no node id"));
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.SetMaintenance(NodeId(static_cast<uint64_t>(*node)), kMaintenance, kCommitTimeout,
                         AnswerFlag(std::move(call.respond), "maintenance", kMaintenance));
}

void Api::TakeOverArchive(Call call) {
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.TakeOverArchive(AnswerFlag(std::move(call.respond), "taken_over", true));
}

void Api::Archive(Call call) {
  broker_.DescribeCluster(JudgeWithPartitions(std::move(call.respond), [](const auto& cluster, const auto& partitions) {
    return Response{200, RenderArchive(cluster, partitions)};
  }));
}

void Api::Balance(Call call) {
  broker_.DescribeBalance([respond = std::move(call.respond)](const Result<model::BalanceReport>& report) mutable {
    respond(report.ok() ? Response{200, RenderBalance(*report)} : Failed(report.error()));
  });
}

void Api::Explain(Call call) {
  const std::optional<int64_t> partition = ToNumber(call.names[1], INT32_MAX);
  if (!partition) return call.respond(BadRequest("'" + call.names[1] + "' is no partition number"));
  broker_.ExplainPlacement(call.names[0], PartitionId(static_cast<int32_t>(*partition)),
                           [respond = std::move(call.respond)](const Result<model::PlacementReport>& report) mutable {
                             respond(report.ok() ? Response{200, RenderPlacement(*report)} : Failed(report.error()));
                           });
}

template <bool kPaused>
void Api::SetPaused(Call call) {
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.SetBalancerPaused(kPaused, kCommitTimeout, AnswerFlag(std::move(call.respond), "paused", kPaused));
}

void Api::Unpin(Call call) {
  for (const auto& [name, value] : call.request.query) {
    if (name != "topic" || value.empty()) return call.respond(BadRequest("the only parameter is topic=NAME"));
  }
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.Unpin(call.request.query["topic"], kCommitTimeout, AnswerFlag(std::move(call.respond), "pinned", false));
}

void Api::AddReplicas(Call call) {
  const auto replicas = ParseReplicas(call.request.body);
  if (!replicas.ok()) return call.respond(Failed(replicas.error()));
  const std::string principal = call.request.principal.empty() ? "User:ANONYMOUS" : call.request.principal;
  broker_.AddReplicas(call.names[0], *replicas, principal, kCommitTimeout,
                      AnswerFlag(std::move(call.respond), "started", true));
}

void Api::Upgrade(Call call) {
  broker_.DescribeCluster([respond = std::move(call.respond)](const model::ClusterReport& report) mutable {
    respond({200, RenderUpgrade(report)});
  });
}

void Api::Finalize(Call call) {
  if (!call.request.body.empty()) return call.respond(BadRequest("this path takes no body"));
  broker_.FinalizeUpgrade(kCommitTimeout, [this, call = std::move(call)](const Status& status) mutable {
    status.ok() ? Upgrade(std::move(call)) : call.respond(Failed(status.error()));
  });
}

void Api::Plugins(Call call) { call.respond({200, RenderPlugins(facts_)}); }

void Api::Config(Call call) { call.respond({200, RenderConfig(facts_)}); }

void Api::Listings(Call call) {
  Json::Value out;
  out["paths"] = Json::arrayValue;
  for (const std::string& path : listings_) out["paths"].append(path);
  call.respond({200, Text(out)});
}

void Api::Version(Call call) { call.respond({200, RenderVersion(facts_)}); }

}  // namespace chronik::admin
