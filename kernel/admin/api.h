// SPDX-License-Identifier: Apache-2.0
// The paths of the admin endpoint: docs/admin-api.md says what each means.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "kernel/admin/http.h"
#include "kernel/admin/partition_rounds.h"
#include "kernel/admin/render.h"
#include "kernel/broker/admin.h"
#include "kernel/security/audit.h"

namespace chronik::admin {

class Api {
 public:
  // `broker` and `audit` outlive this. `audit`, if not null, receives every request that is not a GET.
  // `thread` is the endpoint's; see PartitionRounds.
  Api(broker::Admin& broker, ProgramFacts facts, security::AuditSink* audit = nullptr, Executor* thread = nullptr)
      : broker_(broker), facts_(std::move(facts)), audit_(audit), partitions_(broker, thread) {}

  // Before the first request.
  void Add(const FeatureRoute& route);
  // On the endpoint's thread.
  void Handle(Request request, Respond respond);

 private:
  struct Call {
    Request request;
    std::vector<std::string> names;  // what stands in the pattern's {}, in order
    Respond respond;
  };
  struct Route {
    const char* method;
    const char* pattern;
    std::function<void(Api&, Call)> handler;
    bool secret_body = false;  // keeps the body out of the audit log
  };
  static const std::vector<Route>& Routes();

  template <void (*kHandler)(broker::Admin&, const Request&, Respond)>
  void Forward(Call call) {
    kHandler(broker_, call.request, std::move(call.respond));
  }
  void Cluster(Call call);
  void Health(Call call);
  void Partitions(Call call);
  void SafeToStop(Call call);
  void Transfer(Call call);
  void RecoverPartition(Call call);
  void RecoverMetadata(Call call);
  void Decommission(Call call);
  void Recommission(Call call);
  void SetLeaving(Call call, bool leaving);
  void Upgrade(Call call);
  void Finalize(Call call);
  void Archive(Call call);
  void TakeOverArchive(Call call);
  void Balance(Call call);
  void Explain(Call call);
  template <bool kPaused>
  void SetPaused(Call call);
  template <bool kMaintenance>
  void SetMaintenance(Call call);
  void Unpin(Call call);
  void AddReplicas(Call call);
  void Plugins(Call call);
  void Config(Call call);
  void Listings(Call call);
  void Version(Call call);
  // Returns what takes the report of the cluster, asks for those of all partitions, and responds with the judgement.
  using Judge = UniqueFunction<Response(const model::ClusterReport&, const std::vector<model::PartitionReport>&)>;
  Callback<model::ClusterReport> JudgeWithPartitions(Respond respond, Judge judge);

  broker::Admin& broker_;
  const ProgramFacts facts_;
  security::AuditSink* const audit_;
  PartitionRounds partitions_;
  std::vector<Route> routes_ = Routes();
  std::vector<std::string> listings_;
};

}  // namespace chronik::admin
