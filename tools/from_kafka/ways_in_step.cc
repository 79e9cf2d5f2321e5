// SPDX-License-Identifier: Apache-2.0
// Protects the port between nodes as Kafka's settings protect the traffic between brokers. Where they leave a way in
// open by name, it writes down what chronik needs to hear for that (kernel/config/ways_in.h).
#include <algorithm>
#include <string>
#include <vector>

#include "kernel/config/ways_in.h"
#include "kernel/security/crypto.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

bool IsProtected(const config::Listener& listener) { return listener.tls() || listener.sasl(); }

bool HasAuthorizer(const Draft& draft) {
  const auto found = draft.values.find("security.authorization");
  return found != draft.values.end() && found->second == config::Value(true);
}

bool AnonymousIsAlmighty(const Draft& draft) {
  if (!HasAuthorizer(draft)) return true;
  const auto users = draft.values.find("security.super_users");
  return users != draft.values.end() &&
         std::ranges::count(std::get<std::vector<std::string>>(users->second), "User:ANONYMOUS") != 0;
}

// Every node has to arrive at the same secret by itself. The rounds slow down whoever guesses at a weak password.
std::string SecretOf(const Login& login) {
  constexpr int kRounds = 100'000;
  return security::EncodeBase64(
      security::Pbkdf2(security::Digest::kSha256, login.password, "chronik nodes " + login.user, kRounds));
}

void UseSecret(Draft& draft, const std::string& secret) {
  draft.transport = {{"tls", "required"}, {"secret_file", draft.AddFile("cluster.secret", secret + '\n')}};
}

// False if the files will not do: the transport needs a truststore, and has one password for all.
bool UseCertificates(Draft& draft, const config::Listener& internal) {
  const config::Listener listener = WithStores(draft, internal);
  const auto password = [&draft](const std::string& path) {
    const auto own = draft.result.files.find(path.substr(path.rfind('/') + 1));
    return own != draft.result.files.end() ? own->second : draft.inputs.read_file(path).value_or(path);
  };
  const std::string& key_password = listener.tls_key_password_file;
  if (listener.tls_ca_file.empty() ||
      (!listener.tls_ca_password_file.empty() && password(listener.tls_ca_password_file) != password(key_password)))
    return false;
  draft.transport = {{"tls", "required"},
                     {"tls_cert_file", listener.tls_cert_file},
                     {"tls_key_file", listener.tls_key_file},
                     {"tls_ca_file", listener.tls_ca_file}};
  if (!key_password.empty()) draft.transport["tls_key_password_file"] = key_password;
  return true;
}

void TranslatePortBetweenNodes(Draft& draft, const config::Listener& inter_broker) {
  std::vector<config::Listener> internal = draft.controller_listeners;
  internal.insert(internal.begin(), inter_broker);
  const auto guarded = std::ranges::find_if(internal, IsProtected);
  if (guarded == internal.end() && !HasAuthorizer(draft) && std::ranges::none_of(draft.listeners, IsProtected)) return;
  if (draft.place) return UseSecret(draft, draft.place->secret);
  if (draft.node_login) return UseSecret(draft, SecretOf(*draft.node_login));
  // The port between nodes may stay open, since Kafka's plain listener already grants every right.
  if (guarded == internal.end() && AnonymousIsAlmighty(draft)) {
    draft.transport["tls"] = "off";
    return;
  }
  // Any certificate of the truststore's authorities passes for a node's, so none may have fewer rights than a broker.
  const bool by_tls_alone = guarded != internal.end() && std::ranges::none_of(internal, &config::Listener::sasl);
  if (by_tls_alone && !HasAuthorizer(draft) && UseCertificates(draft, *guarded)) return;
  draft.Refuse("listener " + (guarded != internal.end() ? guarded->name : inter_broker.name),
               "the brokers share no password from which the secret between nodes could be made; set "
               "CHRONIK_PLUGINS_TRANSPORT_TLS=required and CHRONIK_PLUGINS_TRANSPORT_SECRET_FILE");
}

}  // namespace

void TranslateWaysIn(Draft& draft) {
  const config::Listener* const inter_broker = draft.InterBrokerListener();
  if (draft.nodes > 1 && inter_broker != nullptr && !draft.inputs.environment.contains("CHRONIK_PLUGINS_TRANSPORT_TLS"))
    TranslatePortBetweenNodes(draft, *inter_broker);
  const bool has_protection = draft.transport.size() > 1 || std::ranges::any_of(draft.listeners, IsProtected);
  const bool has_open_listener = !std::ranges::all_of(draft.listeners, config::RequiresLogin);
  if (draft.values.contains("security.super_users") || (has_protection && has_open_listener))
    draft.values.try_emplace("security.authorization", false);
}

}  // namespace chronik::from_kafka
