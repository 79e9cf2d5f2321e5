// SPDX-License-Identifier: Apache-2.0
#include "features/diagnostics/node/routes.h"

#include <algorithm>
#include <cmath>
#include <format>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "features/diagnostics/pure/names.h"
#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/base/utc_time.h"
#include "kernel/metadata/config_value.h"
#include "kernel/protocol/errors.h"

namespace chronik::diagnostics {
namespace {

using Query = std::map<std::string, std::string>;

Result<size_t> LimitOf(const Query& query) {
  if (!query.contains("limit")) return EventLog::Filter().limit;
  const auto limit = static_cast<size_t>(metadata::ParseConfigInteger(query.at("limit")).value_or(0));
  if (limit >= 1 && limit <= kListedRowsMax) return limit;
  return Error{ErrorCode::kInvalidArgument,
               std::format("limit must be 1 to {}, not '{}'", kListedRowsMax, Printable(query.at("limit")))};
}

Json::Value RenderEvent(const EventLog::Entry& entry) {
  Json::Value row;
  row["time"] = FormatUtc(entry.last.time_since_epoch().count());
  row["time_ms"] = entry.last.time_since_epoch().count();
  row["first_time_ms"] = entry.first.time_since_epoch().count();
  row["count"] = entry.count;
  row["about"] = entry.event.kind.about;
  row["event"] = entry.event.kind.name;
  row["subject"] = Printable(entry.event.subject);
  row["detail"] = Printable(entry.event.text);
  return row;
}

// A listing has many connections, and each may have a thousand groups.
void AddPrincipalGroups(const security::PrincipalGroups& groups, Json::Value& row) {
  constexpr size_t kShownMax = 20;
  const auto all = groups.principals();
  row["group_count"] = all.size();
  row["groups"] = Json::arrayValue;
  for (const std::string& group : all.first(std::min(all.size(), kShownMax)))
    row["groups"].append(Printable(group.substr(0, ClientTable::kNameBytesMax)));
}

Json::Value RenderClient(const DiagnosticsService& service, const ClientRow& client) {
  Json::Value row;
  row["principal"] = Printable(client.name.principal);
  if (client.groups) AddPrincipalGroups(*client.groups, row);
  row["client_id"] = Printable(client.name.client_id);
  row["address"] = client.name.address;
  row["listener"] = client.listener;
  row["software"] = Printable(client.software);
  row["connections"] = client.connections;
  for (size_t i = 0; i < kMeasures; ++i) {
    const std::string name(kMeasureNames[i]);
    row[name] = client.totals[i];
    row[name + "_per_second"] = static_cast<uint64_t>(std::ceil(client.rates[i]));
  }
  row["throttled_ms"] = client.throttled / std::chrono::milliseconds(1);
  row["idle_ms"] = client.idle / std::chrono::milliseconds(1);
  row["topic"] = client.topic.empty() ? Json::Value() : client.topic;
  row["last_request"] = service.ApiName(client.last_api);
  row["last_error"] = client.last_error == 0
                          ? Json::Value()
                          : std::string(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(client.last_error)));
  return row;
}

// One row for each matching client, the busiest first.
std::vector<ClientRow> Ranked(const std::vector<std::vector<ClientRow>>& by_shard, const Query& query, size_t measure) {
  const auto matches = [&query](const char* key, const std::string& value) {
    return !query.contains(key) || query.at(key).substr(0, ClientTable::kNameBytesMax) == value;
  };
  std::vector<ClientRow> rows;
  std::map<ClientName, size_t> places;
  for (const std::vector<ClientRow>& of_shard : by_shard) {
    for (const ClientRow& row : of_shard) {
      const bool is_member = row.groups && query.contains("principal") &&
                             std::ranges::binary_search(row.groups->principals(), query.at("principal"));
      if (!(is_member || matches("principal", row.name.principal)) || !matches("client_id", row.name.client_id))
        continue;
      const auto [place, is_new] = places.try_emplace(row.name, rows.size());
      is_new ? rows.push_back(row) : rows[place->second].Merge(row);
    }
  }
  std::ranges::sort(rows, std::greater(),
                    [measure](const ClientRow& row) { return std::pair(row.rates[measure], row.totals[measure]); });
  return rows;
}

void ListEvents(DiagnosticsService& service, const admin::Request& request, admin::Responder reply) {
  Query query = request.query;
  const Result<size_t> limit = LimitOf(query);
  if (!limit.ok()) return reply(admin::BadRequest(limit.error().message));
  if (query.contains("about") && std::ranges::count(kSubjectKinds, query["about"]) == 0)
    return reply(admin::BadRequest("there are no events about '" + Printable(query["about"]) + "'"));
  Json::Value out;
  out["node"] = admin::Number(service.node());
  out["events"] = Json::arrayValue;
  for (const EventLog::Entry& entry : service.events().List({query["about"], query["subject"], *limit}))
    out["events"].append(RenderEvent(entry));
  reply({200, admin::Text(out)});
}

// `field` names the response's array.
void ListClients(DiagnosticsService& service, DiagnosticsService::List list, const char* field,
                 const admin::Request& request, admin::Responder reply) {
  Query query = request.query;
  const Result<size_t> limit = LimitOf(query);
  if (!limit.ok()) return reply(admin::BadRequest(limit.error().message));
  query.try_emplace("sort", kMeasureNames[kRequests]);
  const auto measure = static_cast<size_t>(std::ranges::find(kMeasureNames, query["sort"]) - kMeasureNames.begin());
  if (measure == kMeasures)
    return reply(admin::BadRequest("clients cannot be sorted by '" + Printable(query["sort"]) + "'"));
  service.Collect(list,
                  [=, &service, reply = std::move(reply)](const std::vector<std::vector<ClientRow>>& by_shard) mutable {
                    const std::vector<ClientRow> rows = Ranked(by_shard, query, measure);
                    Json::Value out;
                    out["node"] = admin::Number(service.node());
                    out["total"] = rows.size();
                    out[field] = Json::arrayValue;
                    for (size_t i = 0; i < std::min(rows.size(), *limit); ++i)
                      out[field].append(RenderClient(service, rows[i]));
                    reply({200, admin::Text(out)});
                  });
}

std::string RenderTransactions(const txn::ListTransactionsReply& listed) {
  Json::Value out;
  out["complete"] = listed.error == txn::TxnError::kNone && listed.transactions.size() <= kListedRowsMax;
  out["transactions"] = Json::arrayValue;
  for (size_t i = 0; i < std::min(listed.transactions.size(), kListedRowsMax); ++i) {
    Json::Value& row = out["transactions"].append(Json::Value());
    row["id"] = Printable(listed.transactions[i].id);
    row["producer_id"] = listed.transactions[i].producer.value;
    row["state"] = std::string(txn::StateName(listed.transactions[i].state));
  }
  return admin::Text(out);
}

// Lists those that this node coordinates.
void ListOpenTransactions(broker::BrokerNode* node, const admin::Request& /*request*/, admin::Responder reply) {
  const auto list = [node](auto done) {
    using enum txn::State;
    node->on(ShardId(0))
        .transactions.ListTransactions({std::set{kOngoing, kPrepareCommit, kPrepareAbort}}, std::move(done));
  };
  reply.Run(list, RenderTransactions);
}

}  // namespace

admin::Routes DiagnosticsRoutes(DiagnosticsService& service, broker::BrokerNode& node) {
  const admin::Listing clients{.title = "Clients",
                               .rows = "clients",
                               .columns = {{"Client id", "client_id"},
                                           {"Principal", "principal"},
                                           {"Address", "address"},
                                           {"Software", "software"},
                                           {"Connections", "connections"},
                                           {"Requests/s", "requests_per_second"},
                                           {"In/s", "received_bytes_per_second"},
                                           {"Out/s", "sent_bytes_per_second"},
                                           {"Errors", "errors"},
                                           {"Writes to", "topic"}},
                               .of_each_node = true,
                               .ranked_by = "requests_per_second"};
  const admin::Listing events{.title = "Events",
                              .rows = "events",
                              .columns = {{"Time", "time"},
                                          {"About", "about"},
                                          {"Subject", "subject"},
                                          {"Event", "event"},
                                          {"Count", "count"},
                                          {"Detail", "detail"}},
                              .of_each_node = true,
                              .ranked_by = "time_ms"};
  const admin::Listing transactions{
      .title = "Open transactions",
      .rows = "transactions",
      .columns = {{"Transactional id", "id"}, {"Producer", "producer_id"}, {"State", "state"}},
      .of_each_node = true};
  const auto list = [&service](auto rows, const char* field) {
    return std::bind_front(ListClients, std::ref(service), rows, field);
  };
  const admin::Names of_clients{"principal", "client_id", "sort", "limit"};
  const admin::Names of_events{"about", "subject", "limit"};
  using enum admin::Right;
  return {
      {"GET",
       "/v1/clients",
       kDescribe,
       list(&ClientTable::Clients, "clients"),
       {.parameters = of_clients, .listing = clients}},
      {"GET", "/v1/connections", kDescribe, list(&ClientTable::Connections, "connections"), {.parameters = of_clients}},
      {"GET",
       "/v1/events",
       kDescribe,
       std::bind_front(ListEvents, std::ref(service)),
       {.parameters = of_events, .listing = events}},
      {"GET", "/v1/transactions", kDescribe, std::bind_front(ListOpenTransactions, &node), {.listing = transactions}},
  };
}

}  // namespace chronik::diagnostics
