// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/security_checks.h"

#include <algorithm>
#include <format>

#include "kernel/base/ascii.h"
#include "kernel/config/findings.h"
#include "kernel/config/listeners.h"
#include "kernel/config/security_options.h"
#include "kernel/config/ways_in.h"

namespace chronik::config {
namespace {

void CheckNamedListeners(Findings& found) {
  for (const Listener& listener : NamedListeners(found.config)) {
    if (listener.listen.IsWildcard() && listener.advertised.port == 0) {
      found.Add("broker.listeners",
                std::format("clients cannot be told to connect to {}; give the listener {} an `advertised` address",
                            listener.listen.ToString(), listener.name));
    }
    const bool same_address = listener.listen.port != 0 && listener.listen == found.Get<HostPort>("broker.listen");
    if (HasDefaultListener(found.config) && (listener.name == kDefaultListenerName || same_address)) {
      found.Add("broker.listeners", std::format("the listener {} has the name or the address of broker.listen; remove "
                                                "broker.listen and broker.advertised_listener, or change the listener",
                                                listener.name));
    }
  }
}

void CheckNoSuperGroups(Findings& found) {
  for (const std::string& user : found.Get<StringList>("security.super_users")) {
    if (user.starts_with("Group:"))
      found.Add("security.super_users", "'" + user + "' makes no member a super user; give the group ACLs instead");
  }
}

bool AnonymousMayDoEverything(const Findings& found) {
  const auto super_users = found.Get<StringList>("security.super_users");
  return !found.Get<bool>("security.authorization") || std::ranges::count(super_users, "User:ANONYMOUS") > 0;
}

bool SendsCredentials(const std::string& mechanism) { return !mechanism.starts_with("SCRAM-"); }

void WarnOfOpenListener(Findings& found, const Listener& listener) {
  if (listener.listen.IsLoopback()) return;
  const bool is_default = HasDefaultListener(found.config) && listener.name == kDefaultListenerName;
  const char* const key = is_default ? "broker.listen" : "broker.listeners";
  const std::string where = listener.listen.ToString();
  if (listener.protocol == "sasl_plaintext") {
    if (std::ranges::any_of(found.Get<StringList>("security.sasl_mechanisms"), SendsCredentials))
      found.Add(key, "passwords, tokens and records cross the network to " + where + " in clear text; use sasl_ssl");
  } else if (!RequiresLogin(listener) && AnonymousMayDoEverything(found)) {
    found.Add(key, "anybody who reaches " + where + " can read, write and delete every topic; see docs/security.md");
  }
}

}  // namespace

std::vector<std::string> SecurityProblems(const Config& config) {
  Findings found{config};
  CheckNamedListeners(found);
  CheckLogins(found);
  if (ClientsMayHaveGroups(config)) CheckNoSuperGroups(found);
  for (const std::string& user : found.Get<StringList>("security.super_users")) {
    if (!user.contains(':')) {
      found.Add("security.super_users",
                std::format("'{}' lacks its type: write User:{}{}", user, user,
                            user.contains('=') ? ", or put a subject with commas in double quotes" : ""));
    } else if (!user.starts_with("User:") && ToLower(user).starts_with("user:")) {
      found.Add("security.super_users", "'" + user + "' matches no client: its type is written User:");
    } else if (user.contains(";User:") || user == "User:*") {
      found.Add("security.super_users", "'" + user + "' is not one principal; list each by itself");
    }
  }
  if (found.HasPlugin("authorizer") && !found.Get<bool>("security.authorization"))
    found.Add("plugins.authorizer.plugin", "is never asked unless security.authorization is true");
  return std::move(found.lines);
}

std::vector<std::string> SecurityWarnings(const Config& config) {
  Findings found{config};
  for (const Listener& listener : AllListeners(config)) WarnOfOpenListener(found, listener);
  if (!found.Get<bool>("security.authorization") && !found.Get<StringList>("security.super_users").empty())
    found.Add("security.super_users",
              "has no effect while security.authorization is false: everybody may do everything");
  if (!found.Get<bool>("security.authorization") && !found.Text("security.oauth.groups_claim").empty())
    found.Add("security.oauth.groups_claim", "no ACL of a group applies while security.authorization is false");
  if (found.Get<bool>("security.allow_everyone_if_no_acl_found")) {
    found.Add("security.allow_everyone_if_no_acl_found",
              found.Get<bool>("security.authorization")
                  ? "every client can change ACLs and users unless the cluster resource has an ACL"
                  : "has no effect while security.authorization is false");
  }
  if (found.Text("security.oauth.jwks_url").starts_with("http://"))
    found.Add("security.oauth.jwks_url", "without https, whoever can change this traffic can issue tokens");
  const std::string rpc = found.Text("plugins.transport.listen");
  const std::string tls = found.Text("plugins.transport.tls");
  if (IsExposed(rpc) && tls == "off")
    found.Add("plugins.transport.tls",
              "anybody who reaches " + rpc + " can join the cluster and receive all records; see docs/security.md");
  const std::string http = found.Text("plugins.metrics_exporter.listen");
  if (IsExposed(http) && found.Text("plugins.metrics_exporter.password_file").empty())
    found.Add("plugins.metrics_exporter.password_file",
              "is empty, so anybody who reaches " + http + " sees the names of topics and groups");
  return std::move(found.lines);
}

}  // namespace chronik::config
