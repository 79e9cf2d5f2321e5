// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/named_listeners.h"

#include <algorithm>
#include <format>
#include <utility>

namespace chronik::main {

Result<NamedListeners> NamedListeners::Load(const config::Settings& settings) {
  const auto mapper =
      security::PrincipalMapper::Parse(settings.security.principal_mapping_rules);  // SetUp has checked them
  NamedListeners listeners;
  for (const config::Listener& config : settings.broker.listeners) {
    server::Listener listener{config.name, config.sasl(), nullptr, *mapper};
    if (config.tls()) {
      auto tls = server::TlsContext::Load({config.name, config.tls_cert_file, config.tls_key_file, config.tls_ca_file,
                                           config.tls_client_auth == "required", config.tls_key_password_file,
                                           config.tls_crl_file, config.tls_ca_password_file});
      if (!tls.ok()) return tls.error();
      listener.tls = *std::move(tls);
    }
    listeners.entries_.push_back({config, std::move(listener)});
  }
  return listeners;
}

Status NamedListeners::Bind(server::Server& server) {
  for (auto& [config, listener] : entries_) {
    const Result<uint16_t> port = server.Listen(config.listen.host, config.listen.port, listener);
    if (!port.ok()) return Error{port.error().code, std::format("listener {}: {}", config.name, port.error().message)};
    config.listen.port = *port;
  }
  return {};
}

void NamedListeners::ExportMetrics(host::MetricsRegistry& metrics) {
  for (const Entry& entry : entries_) {
    if (!entry.listener.tls) continue;
    gauges_.push_back(metrics.GaugeFrom(
        "chronik_tls_certificate_expiry_timestamp_seconds", "When the certificate of a Kafka listener expires",
        {{"listener", entry.config.name}}, [tls = entry.listener.tls] { return static_cast<double>(tls->expiry()); }));
  }
}

void NamedListeners::RefreshCertificates() const {
  for (const Entry& entry : entries_) {
    if (entry.listener.tls) entry.listener.tls->Refresh();
  }
}

bool NamedListeners::has_tls() const {
  return std::ranges::any_of(entries_, [](const Entry& entry) { return entry.config.tls(); });
}

std::vector<metadata::Endpoint> NamedListeners::Advertised() const {
  std::vector<metadata::Endpoint> endpoints;
  for (const Entry& entry : entries_) {
    const config::HostPort& address = entry.config.advertised.empty() ? entry.config.listen : entry.config.advertised;
    endpoints.push_back({entry.config.name, address.host, address.port});
  }
  return endpoints;
}

std::vector<config::Listener> NamedListeners::Bound() const {
  std::vector<config::Listener> bound;
  for (const Entry& entry : entries_) bound.push_back(entry.config);
  return bound;
}

}  // namespace chronik::main
