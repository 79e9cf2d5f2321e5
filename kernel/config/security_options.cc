// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/security_options.h"

#include <algorithm>
#include <format>

#include "kernel/config/findings.h"
#include "kernel/config/listeners.h"
#include "kernel/model/settings.h"

namespace chronik::config {
namespace {

void CheckMechanisms(Findings& found) {
  const StringList known = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"};
  const auto mechanisms = found.Get<StringList>("security.sasl_mechanisms");
  for (const std::string& name : mechanisms) {
    if (std::ranges::count(known, name) == 0)
      found.Add("security.sasl_mechanisms", "'" + name + "' is not PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  }
  const StringList& offered = mechanisms.empty() ? known : mechanisms;
  for (const Listener& listener : NamedListeners(found.config)) {
    for (const std::string& name : MechanismsOf(listener)) {
      if (std::ranges::count(offered, name) == 0)
        found.Add("broker.listeners",
                  std::format("listener {}: '{}' is not one of security.sasl_mechanisms", listener.name, name));
    }
  }
  const bool has_jwks = !found.Text("security.oauth.jwks_url").empty();
  const bool listed = std::ranges::count(mechanisms, "OAUTHBEARER") != 0;
  if (listed && !has_jwks && !found.HasPlugin("authenticator"))
    found.Add("security.sasl_mechanisms", "OAUTHBEARER needs security.oauth.jwks_url");
  if (has_jwks && !mechanisms.empty() && !listed)
    found.Add("security.oauth.jwks_url", "has no effect unless security.sasl_mechanisms has OAUTHBEARER");
}

void CheckOAuth(Findings& found) {
  const std::string url = found.Text("security.oauth.jwks_url");
  if (!url.starts_with("http") && !found.Text("security.oauth.bearer_token_file").empty())
    found.Add("security.oauth.bearer_token_file", "needs a security.oauth.jwks_url with https://");
  if (url.empty()) {
    if (!found.Text("security.oauth.issuer").empty())
      found.Add("security.oauth.issuer", "needs security.oauth.jwks_url");
    return;
  }
  if (!url.starts_with("https://") && !url.starts_with("http://") && !url.starts_with("file:///"))
    found.Add("security.oauth.jwks_url", "must begin with https://, http:// or file:///");
  if (found.Text("security.oauth.audience_claim") == "iss")
    found.Add("security.oauth.audience_claim", "'iss' is the same in all tokens of a provider, whatever their service");
  if (found.Text("security.oauth.issuer").empty() || found.Get<StringList>("security.oauth.audience").empty()) {
    found.Add(
        "security.oauth.jwks_url",
        "needs security.oauth.issuer and security.oauth.audience, or the tokens of other services would be valid here");
  }
}

void CheckGroupsClaim(Findings& found) {
  const char* const key = "security.oauth.groups_claim";
  const std::string claim = found.Text(key);
  if (claim.empty()) {
    if (found.Get<bool>("security.oauth.groups_required"))
      found.Add("security.oauth.groups_required", "needs security.oauth.groups_claim");
    return;
  }
  if (found.Text("security.oauth.jwks_url").empty()) found.Add(key, "needs security.oauth.jwks_url");
  // A JSONPath or a JSON pointer would match no claim, and every user would silently have no groups.
  if (claim.find_first_of("$/.") == 0 || claim.ends_with('.') || claim.find_first_of("[*") != std::string::npos)
    found.Add(key, "'" + claim + "' is not a claim's name, or names joined by dots as in realm_access.roles");
}

}  // namespace

// clang-format off: a field a line would make a page of every four keys.
std::vector<OptionSpec> SecurityOptions() {
  using enum OptionType;
  return {
      {.section = "security", .key = "authorization", .type = kBool, .default_text = "false", .range = "",
       .doc = "Checks every request against the ACLs, and denies what none allows. Use one value on all nodes. A "
              "cluster can have ACLs only if this is written, as true or false.",
       .scope = Scope::kCluster, .kafka_names = {"authorizer.class.name"},
       .kafka_values = "org.apache.kafka.metadata.authorizer.StandardAuthorizer=true|"
                       "kafka.security.authorizer.AclAuthorizer=true|kafka.security.auth.SimpleAclAuthorizer=true",
       .fills = {&SecuritySettings::authorization, &model::Settings::authorization, &groups::Options::filter_patterns}},
      {.section = "security", .key = "allow_everyone_if_no_acl_found", .type = kBool, .default_text = "false", .range = "",
       .doc = "Everybody may use a resource that no ACL covers. That includes the cluster, and so its ACLs and users, until "
              "it has an ACL.",
       .scope = Scope::kCluster, .kafka_names = {"allow.everyone.if.no.acl.found"},
       .fills = {&SecuritySettings::allow_everyone_if_no_acl_found}},
      {.section = "security", .key = "super_users", .type = kStringList, .default_text = "", .range = "",
       .doc = "Principals that may do everything, such as `User:admin`.",
       .scope = Scope::kCluster, .kafka_names = {"super.users"}, .fills = {&SecuritySettings::super_users}},
      {.section = "security", .key = "first_user_file", .type = kPath, .default_text = "", .range = "",
       .doc = "The names and password hashes of users, as `chronikctl cluster init` writes them. A node that first starts "
              "in a cluster without users, ACLs and topics creates them.",
       .may_be_empty = true, .scope = Scope::kNode},
      {.section = "security", .key = "sasl_mechanisms", .type = kStringList, .default_text = "", .range = "",
       .doc = "What SASL listeners offer of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER. Empty: the first three, "
              "and OAUTHBEARER if a JWKS or the authenticator plugin can check tokens.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.enabled.mechanisms"},
       .fills = {&SecuritySettings::sasl_mechanisms}},
      {.section = "security", .key = "principal_mapping_rules", .type = kString, .default_text = "DEFAULT", .range = "",
       .doc = "How the subject of a client's certificate becomes a user name, as Kafka's `ssl.principal.mapping.rules`: "
              "`RULE:^CN=(.*?),.*$/$1/L,DEFAULT`. A client whose subject no rule matches is refused.",
       .scope = Scope::kCluster, .kafka_names = {"ssl.principal.mapping.rules"},
       .fills = {&SecuritySettings::principal_mapping_rules}},
      {.section = "security", .key = "max_session_lifetime", .type = kDuration, .default_text = "0s", .range = "0s..8760h",
       .doc = "How long after SASL a client must authenticate again (KIP-368); 0: never. A session also ends with its token.",
       .scope = Scope::kCluster, .kafka_names = {"connections.max.reauth.ms"}, .kafka_fit = KafkaFit::kNearest,
       .fills = {&SecuritySettings::max_session_lifetime}},
      {.section = "security", .key = "max_metadata_age", .type = kDuration, .default_text = "15s", .range = "1s..8760h",
       .doc = "A node that could not confirm its users and ACLs with the metadata's majority for so long disconnects the "
              "clients that depend on them. The default is at least five times `raft.election_timeout_ms`.",
       .scope = Scope::kCluster, .fills = {&SecuritySettings::max_metadata_age}},
      {.section = "security", .key = "authentication_timeout", .type = kDuration, .default_text = "10s",
       .range = "100ms..10m", .doc = "How long a new connection has for TLS and SASL together.",
       .scope = Scope::kCluster, .fills = {&SecuritySettings::authentication_timeout}},
      {.section = "security", .key = "authentication_max_bytes", .type = kBytes, .default_text = "16KiB",
       .range = "1KiB..1MiB", .doc = "The largest request before SASL has succeeded. Raise it for larger tokens.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.server.max.receive.size"}, .kafka_fit = KafkaFit::kNearest,
       .fills = {&SecuritySettings::authentication_max_bytes}},
      {.section = "security", .key = "audit_log", .type = kPath, .default_text = "", .range = "",
       .doc = "The file for failed authentications, denials and administrative changes, one JSON object a line; it may be "
              "renamed at any time. Empty: they go to the broker's log if `authorization` is on.",
       .may_be_empty = true,
       .scope = Scope::kCopied, .fills = {&SecuritySettings::audit_log}},
  };
}

std::vector<OptionSpec> OAuthOptions() {
  using enum OptionType;
  return {
      {.section = "security.oauth", .key = "jwks_url", .type = kString, .default_text = "", .range = "",
       .doc = "Where the identity provider publishes its keys: `https://...` or `file:///...`. Until they are read, no token "
              "is accepted.",
       .may_be_empty = true,
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.jwks.endpoint.url"},
       .fills = {&OAuthSettings::jwks_url}},
      {.section = "security.oauth", .key = "ca_file", .type = kPath, .default_text = "", .range = "",
       .doc = "The authorities for `jwks_url`; empty: the system's.", .may_be_empty = true,
       .scope = Scope::kCopied, .fills = {&OAuthSettings::ca_file}},
      {.section = "security.oauth", .key = "bearer_token_file", .type = kPath, .default_text = "", .range = "",
       .doc = "A token that is sent with each request to `jwks_url`, such as that of a Kubernetes service account.",
       .may_be_empty = true,
       .scope = Scope::kCopied, .fills = {&OAuthSettings::bearer_token_file}},
      {.section = "security.oauth", .key = "issuer", .type = kString, .default_text = "", .range = "",
       .doc = "The `iss` that a token must have. Required with `jwks_url`.", .may_be_empty = true,
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.expected.issuer"},
       .fills = {&OAuthSettings::issuer}},
      {.section = "security.oauth", .key = "audience", .type = kStringList, .default_text = "", .range = "",
       .doc = "A token's `audience_claim` must have one of these. Required with `jwks_url`.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.expected.audience"},
       .fills = {&OAuthSettings::audience}},
      {.section = "security.oauth", .key = "audience_claim", .type = kString, .default_text = "aud", .range = "",
       .doc = "The claim that is compared with `audience`. The access tokens of Amazon Cognito have `client_id`.",
       .scope = Scope::kCluster, .fills = {&OAuthSettings::audience_claim}},
      {.section = "security.oauth", .key = "principal_claim", .type = kString, .default_text = "sub", .range = "",
       .doc = "The claim that holds the user name.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.sub.claim.name"},
       .fills = {&OAuthSettings::principal_claim}},
      {.section = "security.oauth", .key = "groups_claim", .type = kString, .default_text = "", .range = "",
       .doc = "The claim that lists the user's groups, such as `groups` or `realm_access.roles`. The ACLs of `Group:NAME` "
              "then apply to its members. Empty: tokens give no groups.",
       .may_be_empty = true,
       .scope = Scope::kCluster, .fills = {&OAuthSettings::groups_claim}},
      {.section = "security.oauth", .key = "groups_required", .type = kBool, .default_text = "false", .range = "",
       .doc = "Refuses a token without `groups_claim`; true by default once that is set. With false, the user of such a token "
              "has no groups, and no group's `deny` applies.",
       .scope = Scope::kCluster, .fills = {&OAuthSettings::groups_required}},
      {.section = "security.oauth", .key = "refresh_interval", .type = kDuration, .default_text = "5m", .range = "1s..24h",
       .doc = "How often the keys are read again. A token with an unknown key has them read at once, every 10 s at most.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.jwks.endpoint.refresh.ms"},
       .kafka_fit = KafkaFit::kNearest,
       .fills = {&OAuthSettings::refresh_interval}},
      {.section = "security.oauth", .key = "clock_skew", .type = kDuration, .default_text = "30s", .range = "0s..1h",
       .doc = "By how much the clocks of the provider and of this node may differ.",
       .scope = Scope::kCluster, .kafka_names = {"sasl.oauthbearer.clock.skew.seconds"},
       .fills = {&OAuthSettings::clock_skew}},
  };
}
// clang-format on

bool ClientsMayHaveGroups(const Config& config) {
  const Findings found{config};
  return !found.Text("security.oauth.groups_claim").empty() || found.HasPlugin("authenticator");
}

void CheckLogins(Findings& found) {
  CheckMechanisms(found);
  CheckOAuth(found);
  CheckGroupsClaim(found);
}

}  // namespace chronik::config
