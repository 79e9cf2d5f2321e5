// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/store_routes.h"

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"

namespace chronik::admin {
namespace {

Json::Value RenderStore(const model::StoreReport& store) {
  const auto size = [](int64_t bytes) { return bytes < 0 ? Json::Value() : Json::Int64{bytes}; };
  uint64_t bytes = 0;
  for (const model::StoredReplica& replica : store.replicas) bytes += replica.bytes;
  Json::Value out;
  out["name"] = store.name;
  out["class"] = store.storage_class;
  out["plugin"] = store.plugin;
  out["directory"] = store.directory;
  out["state"] = NameOf(store.state);
  out["detail"] = store.detail;
  out["draining"] = store.draining;
  out["replicas"] = Json::UInt64{store.assigned};
  out["incoming"] = Json::Int64{std::ranges::count(store.replicas, true, &model::StoredReplica::incoming)};
  out["blocked"] = Json::UInt64{store.blocked};
  out["waiting"] = Json::UInt64{store.waiting};
  out["set_aside"] = Json::UInt64{store.set_aside};
  out["log_bytes"] = Json::UInt64{bytes};
  out["total_bytes"] = size(store.space.total_bytes);
  out["available_bytes"] = size(store.space.usable_bytes);
  return out;
}

// The body names the store, and may set `flag`. A change is answered with the list of stores.
void ChangeStore(broker::Admin& broker, const Request& request, Respond respond, const std::string& flag, bool standard,
                 void (broker::Admin::*change)(const std::string&, bool, Callback<Status>)) {
  const Json::Value body = ParseObject(request.body);
  if (!body["name"].isString() || body.size() != (body[flag].isBool() ? 2U : 1U))
    return respond(BadRequest(R"(the body must be {"name": NAME}, and may have the boolean ")" + flag + '"'));
  (broker.*change)(body["name"].asString(), body.get(flag, standard).asBool(),
                   [&broker, respond = std::move(respond)](const Status& status) mutable {
                     status.ok() ? ListStores(broker, {}, std::move(respond)) : respond(Failed(status.error()));
                   });
}

}  // namespace

void ListStores(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.DescribeStores([respond = std::move(respond)](const model::StoreReports& stores) mutable {
    Json::Value out;
    for (const model::StoreReport& store : stores) out["stores"].append(RenderStore(store));
    respond({200, Text(out)});
  });
}

void DrainStore(broker::Admin& broker, const Request& request, Respond respond) {
  ChangeStore(broker, request, std::move(respond), "draining", true, &broker::Admin::SetStoreDraining);
}

void ReplaceStore(broker::Admin& broker, const Request& request, Respond respond) {
  ChangeStore(broker, request, std::move(respond), "accept_loss", false, &broker::Admin::ReplaceStore);
}

void PurgeStore(broker::Admin& broker, const Request& request, Respond respond) {
  ChangeStore(broker, request, std::move(respond), "accept_loss", false, &broker::Admin::PurgeStore);
}

}  // namespace chronik::admin
