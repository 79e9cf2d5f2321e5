// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/ways_in.h"

#include <algorithm>
#include <format>
#include <optional>

#include "kernel/config/listeners.h"
#include "kernel/config/node_value.h"

namespace chronik::config {
namespace {

constexpr std::string_view kAuthorizationKey = "security.authorization";
constexpr std::string_view kNodeTlsKey = "plugins.transport.tls";
constexpr std::string_view kHttpPasswordKey = "plugins.metrics_exporter.password_file";

template <class Predicate>
std::optional<Listener> FirstListener(const Findings& found, Predicate matches) {
  const std::vector<Listener> all = AllListeners(found.config);
  const auto first = std::ranges::find_if(all, matches);
  return first != all.end() ? std::optional(*first) : std::nullopt;
}

// One of the node's protections, for a message. Empty: it has none.
std::string AnyProtection(const Findings& found) {
  if (found.Get<bool>(kAuthorizationKey)) return "security.authorization is on";
  if (const auto listener = FirstListener(found, &Listener::sasl))
    return "the listener " + listener->name + " has SASL";
  if (const auto listener = FirstListener(found, &Listener::tls)) return "the listener " + listener->name + " has TLS";
  if (const std::string tls = found.Text(kNodeTlsKey); !tls.empty() && tls != "off") return "the nodes use TLS";
  if (!found.Text(kHttpPasswordKey).empty()) return "the HTTP listener has a password";
  if (!found.Text("plugins.metrics_exporter.tls_cert_file").empty()) return "the HTTP listener has TLS";
  return "";
}

// broker.advertised_listener alone opens the default listener, and is easily taken for the address of a named one.
void CheckUnnamedListener(Findings& found) {
  const auto address = found.Get<HostPort>("broker.listen");
  if (!HasDefaultListener(found.config) || found.config.IsWritten("broker.listen") || address.IsLoopback() ||
      !FirstListener(found, RequiresLogin))
    return;
  found.Add("broker.advertised_listener",
            "would open one more listener, without a login. Remove it: each of broker.listeners has its own "
            "`advertised`. To keep that listener, write " +
                found.Line("broker.listen", QuoteToml(address.ToString())));
}

void CheckAnonymousClients(Findings& found, const std::string& protection) {
  const auto open =
      FirstListener(found, [](const Listener& one) { return !one.listen.IsLoopback() && !RequiresLogin(one); });
  if (!open || found.config.IsWritten(kAuthorizationKey)) return;
  found.Add(kAuthorizationKey,
            std::format("anybody who reaches {} could read, write and delete every topic, although {}. Give that "
                        "listener a login, or write {}. To leave it open, write authorization = false",
                        open->listen.ToString(), protection, found.Line(kAuthorizationKey, "true")));
}

// Unlike SCRAM, PLAIN and OAUTHBEARER send the credential itself.
void CheckClearTextLogins(Findings& found) {
  constexpr std::string_view kMechanisms = "security.sasl_mechanisms";
  const auto clear =
      FirstListener(found, [](const Listener& one) { return !one.listen.IsLoopback() && one.sasl() && !one.tls(); });
  if (!clear || !found.Get<StringList>(kMechanisms).empty()) return;
  found.Add(kMechanisms, "passwords could cross the network to " + clear->listen.ToString() +
                             " in clear text. Give that listener the protocol sasl_ssl, or write " +
                             found.Line(kMechanisms, R"(["SCRAM-SHA-256", "SCRAM-SHA-512"])") +
                             ". To accept the risk, also list PLAIN or OAUTHBEARER");
}

void CheckPortBetweenNodes(Findings& found, const std::string& protection) {
  const std::string listen = found.Text("plugins.transport.listen");
  if (!IsExposed(listen) || found.Text(kNodeTlsKey) != "off" || found.config.IsWritten(kNodeTlsKey)) return;
  found.Add(kNodeTlsKey, "anybody who reaches " + listen + " could join as a node and read all records, although " +
                             protection + ". Write " + found.Line(kNodeTlsKey, R"("required")") +
                             R"(, and secret_file = "FILE"; a running cluster goes through "accept" and "prefer" )"
                             R"(first. To leave the port open, write tls = "off")");
}

// An empty variable is often a mistake in a script, so only a file can say that there is no password.
void CheckHttpListener(Findings& found, const std::string& protection) {
  const std::string listen = found.Text("plugins.metrics_exporter.listen");
  const Entry* const password = found.config.Find(kHttpPasswordKey);
  if (!IsExposed(listen) || password == nullptr || !found.Text(kHttpPasswordKey).empty() ||
      password->origin.layer == Origin::Layer::kFile)
    return;
  found.Add(
      kHttpPasswordKey,
      "anybody who reaches " + listen + " could see the names of topics and groups, although " + protection +
          ". Move broker.http_listen to loopback, or write " + found.Line(kHttpPasswordKey, R"("FILE")") +
          R"(, with tls_cert_file and tls_key_file beside it. To leave it open, write password_file = "" in the file)");
}

}  // namespace

bool IsExposed(const std::string& listen) {
  const Result<HostPort> address = ParseHostPort(listen);
  return address.ok() && !address->IsLoopback();
}

bool RequiresLogin(const Listener& listener) { return listener.sasl() || listener.tls_client_auth == "required"; }

bool OpensIfWritten(const Entry& entry) {
  const std::string name = entry.spec.name();
  return entry.origin.layer == Origin::Layer::kDefault &&
         (name == kAuthorizationKey || name == kNodeTlsKey || name == kHttpPasswordKey);
}

void FindOpenWaysIn(Findings& found) {
  const std::string protection = AnyProtection(found);
  if (protection.empty()) return;
  CheckUnnamedListener(found);
  CheckAnonymousClients(found, protection);
  CheckClearTextLogins(found);
  CheckPortBetweenNodes(found, protection);
  CheckHttpListener(found, protection);
}

}  // namespace chronik::config
