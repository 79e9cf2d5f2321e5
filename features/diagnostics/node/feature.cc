// SPDX-License-Identifier: Apache-2.0
// Adds diagnostics to a node: its clients, its recent events and its slow requests.
#include <functional>

#include "features/diagnostics/node/routes.h"
#include "features/node.h"

namespace chronik::main {

Status AddDiagnostics(const FeatureHost& host) {
  using diagnostics::ClientTable;
  auto& service = host.broker.AddService<diagnostics::DiagnosticsService>(
      host.parts.rows, host.resources.feature_bytes / 2, Duration(host.setup.config.Get<int64_t>("log.slow_request")));
  host.parts.rows.observer = &service;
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
                                           {"Errors", "errors"}}};
  const admin::Listing events{.title = "Events",
                              .rows = "events",
                              .columns = {{"Time", "time"},
                                          {"About", "about"},
                                          {"Subject", "subject"},
                                          {"Event", "event"},
                                          {"Count", "count"},
                                          {"Detail", "detail"}}};
  const auto list = [&service](auto rows, const char* field) {
    return std::bind_front(diagnostics::ListClients, std::ref(service), rows, field);
  };
  host.parts.routes.push_back({"GET", "/v1/clients", list(&ClientTable::Clients, "clients"), clients});
  host.parts.routes.push_back({"GET", "/v1/connections", list(&ClientTable::Connections, "connections")});
  host.parts.routes.push_back(
      {"GET", "/v1/events", std::bind_front(diagnostics::ListEvents, std::ref(service)), events});
  const admin::Listing transactions{
      .title = "Open transactions",
      .rows = "transactions",
      .columns = {{"Transactional id", "id"}, {"Producer", "producer_id"}, {"State", "state"}}};
  host.parts.routes.push_back({"GET", "/v1/transactions",
                               std::bind_front(diagnostics::ListOpenTransactions, std::ref(host.broker)),
                               transactions});
  return {};
}

}  // namespace chronik::main
