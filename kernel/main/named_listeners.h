// SPDX-License-Identifier: Apache-2.0
// The listeners of broker.listeners: their TLS files, their ports, and the addresses that clients are told.
#pragma once

#include <string>
#include <vector>

#include "kernel/host/metrics.h"
#include "kernel/main/setup.h"
#include "kernel/metadata/command.h"
#include "kernel/server/server.h"

namespace chronik::main {

class NamedListeners {
 public:
  // Reads the TLS files. kConfig names what is wrong.
  static Result<NamedListeners> Load(const config::Settings& settings);

  Status Bind(server::Server& server);
  // Exports when each certificate expires, until this is destroyed.
  void ExportMetrics(host::MetricsRegistry& metrics);
  // May block; one call at a time.
  void RefreshCertificates() const;
  bool has_tls() const;

  // After Bind.
  std::vector<metadata::Endpoint> Advertised() const;
  // With the ports that were bound.
  std::vector<config::Listener> Bound() const;

 private:
  struct Entry {
    config::Listener config;
    server::Listener listener;
  };

  std::vector<Entry> entries_;
  std::vector<host::ComputedGauge> gauges_;
};

}  // namespace chronik::main
