// SPDX-License-Identifier: Apache-2.0
// Builds what stands between clients and the broker from the configuration: authentication, authorization and the
// audit log, with their threads and plugins.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "kernel/api/services.h"
#include "kernel/main/setup.h"
#include "kernel/security/auth/audit_log.h"
#include "kernel/security/auth/authenticator.h"
#include "kernel/security/auth/plugin_policy.h"
#include "kernel/server/shard.h"

namespace chronik::main {

class ClientSecurity {
 public:
  // The instances of the two plugins, if they are configured and started.
  struct Plugins {
    std::optional<auth::PluginAuthenticator> authenticator;
    std::optional<auth::PluginPolicy> policy;
  };

  // The arguments outlive this.
  ClientSecurity(const config::Settings& settings, Executor& control, host::MetricsRegistry& metrics)
      : settings_(settings), control_(control), metrics_(metrics) {}

  // Fill them in before Start.
  Plugins& plugins() { return plugins_; }
  Status Start(std::vector<Executor*> shards);
  // Ends the checks under way. After the server has stopped, and before the shards do.
  void StopChecks();
  // After the last event.
  void StopAudit();

  const api::SecurityServices& services() const { return services_; }
  const auth::KeyCache* keys() const { return keys_.get(); }  // null without a JWKS

 private:
  Status StartSasl(std::vector<Executor*> shards);
  void PostLookup(Task task);

  const config::Settings& settings_;
  Executor& control_;
  host::MetricsRegistry& metrics_;
  Plugins plugins_;
  std::atomic<bool> stopping_{false};
  // An open broker needs none of these threads.
  std::unique_ptr<server::Shard> password_thread_;
  std::unique_ptr<server::Shard> token_thread_;
  std::unique_ptr<server::Shard> jwks_thread_;
  std::unique_ptr<server::Shard> audit_thread_;
  std::mutex lookup_mutex_;
  std::optional<api::QuotaHosts> hosts_;
  std::unique_ptr<server::Shard> lookup_thread_;  // starts with its first task
  std::unique_ptr<auth::KeyCache> keys_;
  std::unique_ptr<auth::Authenticator> authenticator_;
  std::optional<security::Authorizer> authorizer_;
  std::unique_ptr<auth::AuditLog> audit_;
  api::SecurityServices services_;
};

}  // namespace chronik::main
