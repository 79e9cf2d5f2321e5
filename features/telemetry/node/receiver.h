// SPDX-License-Identifier: Apache-2.0
// An instance of the plugin that receives client metrics, with its thread and its queue.
#pragma once

#include <atomic>
#include <memory>

#include "features/telemetry/forwarder.h"
#include "kernel/host/plugin_instance.h"
#include "kernel/server/shard.h"

namespace chronik::telemetry {

class Receiver {
 public:
  // `instance` has started.
  Receiver(std::unique_ptr<host::PluginInstance> instance, size_t queue_bytes, host::MetricsRegistry& metrics);
  // Drops the queued pushes, and stops the plugin. The forwarder must get no calls afterwards.
  ~Receiver();
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  const std::shared_ptr<Forwarder>& forwarder() const { return forwarder_; }

 private:
  Status Deliver(const Labels& client, ByteView otlp) const;

  const std::unique_ptr<host::PluginInstance> instance_;
  const chr_client_metrics table_;
  std::atomic<bool> stopping_{false};
  server::Shard thread_{"telemetry"};
  const std::shared_ptr<Forwarder> forwarder_;
};

}  // namespace chronik::telemetry
