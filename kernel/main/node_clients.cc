// SPDX-License-Identifier: Apache-2.0
// The node's side towards Kafka clients: its listeners, and the plugins that authenticate and authorize.
#include <algorithm>

#include "kernel/config/listeners.h"
#include "kernel/main/node_impl.h"
#include "kernel/main/remote_admin.h"

namespace chronik::main {
namespace {

constexpr std::chrono::seconds kCertificateCheck{1};

}  // namespace

Status Node::Impl::StartSecurity() {
  auto loaded = NamedListeners::Load(setup.settings);
  if (!loaded.ok()) return loaded.error();
  listeners = *std::move(loaded);
  listeners.ExportMetrics(metrics);
  if (listeners.has_tls())
    timers.emplace_back() =
        tasks.Schedule(kCertificateCheck, kCertificateCheck, [this] { listeners.RefreshCertificates(); });
  security = std::make_unique<ClientSecurity>(setup.settings, *control, metrics);
  CHRONIK_RETURN_IF_ERROR(Create("authenticator", &host::LoadedPlugin::authenticator, authenticator));
  if (authenticator) {
    security->plugins().authenticator.emplace(authenticator.table(), authenticator.self());
    CHRONIK_RETURN_IF_ERROR(authenticator.Start());
  }
  CHRONIK_RETURN_IF_ERROR(Create("authorizer", &host::LoadedPlugin::authorizer, authorizer));
  if (authorizer) {
    security->plugins().policy.emplace(authorizer.table(), authorizer.self());
    CHRONIK_RETURN_IF_ERROR(authorizer.Start());
  }
  std::vector<Executor*> executors;
  for (const auto& shard : shards) executors.push_back(shard.get());
  return security->Start(std::move(executors));
}

api::SecurityServices Node::Impl::ClientServices() const {
  std::vector<Executor*> executors;
  for (const auto& shard : shards) executors.push_back(shard.get());
  api::SecurityServices out = security->services();
  out.lease_ends = rights->lease_ends();
  out.admin = std::bind_front(
      &RemoteAdmin::Serve, std::make_shared<RemoteAdmin>(setup.config.Get<std::string>("admin.remote"), admin_api.get(),
                                                         admin_thread.get(), std::move(executors)));
  return out;
}

// An advertised address may belong to a proxy or a NAT. A node that only inferred its listener from one still starts.
Status Node::Impl::Listen() {
  CHRONIK_RETURN_IF_ERROR(listeners.Bind(*server));
  if (!setup.settings.broker.default_listener) return {};
  config::HostPort& address = setup.settings.broker.listen;
  Result<uint16_t> bound = server->Listen(address.host, address.port);
  const config::Entry& entry = *setup.config.Find("broker.listen");
  const config::HostPort standard = *config::ParseHostPort(*entry.spec.default_text);
  if (!bound.ok() && entry.origin.layer == config::Origin::Layer::kDefault && address != standard) {
    CHRONIK_LOG(kWarn) << bound.error().message << ". That is the advertised address; listening on "
                       << standard.ToString() << " instead. Set broker.listen";
    address = standard;
    bound = server->Listen(address.host, address.port);
  }
  if (bound.ok()) port = *bound;
  return StatusOf(bound);
}

std::vector<config::Listener> Node::Impl::BoundListeners() const {
  std::vector<config::Listener> all = listeners.Bound();
  const config::BrokerSettings& b = setup.settings.broker;
  if (b.default_listener)
    all.insert(all.begin(), {config::kDefaultListenerName, {b.listen.host, port}, {}, "plaintext"});
  return all;
}

// `settings` has the advertised address of broker.listen. A node registers with the address of its first listener, or
// of the one that has the default name, and nodes of the first release know no other.
void Node::Impl::SetListeners(model::Settings& settings) const {
  for (const config::Listener& listener : BoundListeners())
    settings.listener += (settings.listener.empty() ? "" : ",") + listener.name + "://" + listener.listen.ToString();
  settings.shown["max.connections"] = std::to_string(resources.connections);
  const api::SecurityServices sasl = security->services();
  settings.shown["connections.max.reauth.ms"] =
      std::to_string(sasl.max_session_lifetime / std::chrono::milliseconds(1));
  std::string& mechanisms = settings.shown["sasl.enabled.mechanisms"];
  std::vector<std::string> names = setup.settings.security.sasl_mechanisms;
  if (names.empty()) {
    for (const auto mechanism : sasl.mechanisms) names.emplace_back(security::MechanismName(mechanism));
  }
  for (const std::string& name : names) mechanisms.append(mechanisms.empty() ? "" : ",").append(name);
  settings.listeners = listeners.Advertised();
  if (settings.listeners.empty()) return;
  if (setup.settings.broker.default_listener)
    settings.listeners.insert(settings.listeners.begin(), {config::kDefaultListenerName, settings.host, settings.port});
  auto first = std::ranges::find(settings.listeners, config::kDefaultListenerName, &metadata::Endpoint::listener);
  if (first == settings.listeners.end()) first = settings.listeners.begin();
  settings.host = first->host;
  settings.port = first->port;
}

}  // namespace chronik::main
