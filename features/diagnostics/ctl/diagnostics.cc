// SPDX-License-Identifier: Apache-2.0
// `chronikctl client` and `chronikctl event`.
#include <format>
#include <memory>
#include <string>
#include <vector>

#include "features/diagnostics/pure/names.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/node_listing.h"

namespace chronik::ctl {
namespace {

struct DiagnosticOptions {
  std::string principal;
  std::string client_id;
  std::string sort;
  std::string about;
  std::string subject;
  size_t limit = 0;
};

std::string OptionalParameter(const std::string& name, const std::string& value) {
  return value.empty() ? "" : "&" + name + "=" + Escape(value);
}

int PrintClients(const Globals& globals, const DiagnosticOptions& options, const std::string& rows) {
  const std::string target =
      std::format("/v1/{}?limit={}{}{}{}", rows, options.limit, OptionalParameter("sort", options.sort),
                  OptionalParameter("principal", options.principal), OptionalParameter("client_id", options.client_id));
  using Column = std::pair<std::string, std::string>;
  const std::vector<Column> columns = {
      {"NODE", "node"},
      {"CLIENT-ID", "client_id"},
      {"PRINCIPAL", "principal"},
      {"ADDRESS", "address"},
      {"SOFTWARE", "software"},
      rows == "clients" ? Column("CONNECTIONS", "connections") : Column("LAST-REQUEST", "last_request"),
      {"REQUESTS/S", "requests_per_second"},
      {"IN/S", "received_bytes_per_second"},
      {"OUT/S", "sent_bytes_per_second"},
      {"THROTTLED-MS", "throttled_ms"},
      {"ERRORS", "errors"},
      {"LAST-ERROR", "last_error"},
      {"WRITES-TO", "topic"}};
  return PrintNodeListing(globals, {target, rows, columns, options.sort + "_per_second", options.limit});
}

int PrintEvents(const Globals& globals, const DiagnosticOptions& options) {
  const std::string target =
      std::format("/v1/events?limit={}{}{}", options.limit, OptionalParameter("about", options.about),
                  OptionalParameter("subject", options.subject));
  return PrintNodeListing(globals, {.target = target,
                                    .rows = "events",
                                    .columns = {{"TIME", "time"},
                                                {"NODE", "node"},
                                                {"ABOUT", "about"},
                                                {"SUBJECT", "subject"},
                                                {"EVENT", "event"},
                                                {"COUNT", "count"},
                                                {"DETAIL", "detail"}},
                                    .ranked_by = "time_ms",
                                    .limit = options.limit,
                                    .ascending = true});
}

}  // namespace

void AddDiagnostics(CLI::App* app, const LinePtr& line) {
  const auto options = std::make_shared<DiagnosticOptions>();
  const auto one_of = [](const auto& names) {
    return CLI::IsMember(std::vector<std::string>(names.begin(), names.end()));
  };
  CLI::App* client = Group(app, "client", "Who is connected, and what they do");
  CLI::App* clients = AdminCommand(client, "list", "Lists the clients of the last ten minutes, the busiest first", line,
                                   [options](Line& l) { return PrintClients(l.globals, *options, "clients"); });
  CLI::App* connections = AdminCommand(client, "connections", "Lists the open connections, the busiest first", line,
                                       [options](Line& l) { return PrintClients(l.globals, *options, "connections"); });
  for (CLI::App* command : {clients, connections}) {
    command->add_option("--sort", options->sort, "The rate to sort by")
        ->check(one_of(diagnostics::kMeasureNames))
        ->default_val("requests");
    command->add_option("--principal", options->principal, "Only this one, such as User:alice")->type_name("NAME");
    command->add_option("--client-id", options->client_id, "Only this one")->type_name("ID");
  }
  CLI::App* events = AdminCommand(
      Group(app, "event", "What has happened lately, and why"), "list",
      "Lists rebalances, aborted transactions, elections, lost nodes, refusals and slow requests, the newest last",
      line, [options](Line& l) { return PrintEvents(l.globals, *options); });
  events->add_option("--about", options->about, "Only this kind of subject")->check(one_of(diagnostics::kSubjectKinds));
  events->add_option("--subject", options->subject, "Only subjects that begin with this, such as a group or a topic")
      ->type_name("PREFIX");
  for (CLI::App* command : {clients, connections, events})
    command->add_option("--limit", options->limit, "The most rows")
        ->check(CLI::Range(size_t{1}, diagnostics::kListedRowsMax))
        ->default_val(50)
        ->type_name("N");
  AddExamples(app, {"chronikctl client list --sort errors", "chronikctl client connections --principal User:alice",
                    "chronikctl event list --about group --subject billing"});
}

}  // namespace chronik::ctl
