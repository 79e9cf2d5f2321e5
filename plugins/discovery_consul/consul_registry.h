// SPDX-License-Identifier: Apache-2.0
// Nodes as instances of a service in Consul, each with a TTL check and its node id in the metadata.
#pragma once

#include <string>

#include "plugins/registry/http_client.h"
#include "plugins/registry/registry.h"

namespace chronik_discovery_consul {

class ConsulRegistry final : public chronik_registry::Registry {
 public:
  static constexpr const char* kName = "consul";

  ConsulRegistry(const chronik::sdk::Host& host, chronik_registry::HttpClient& http);

  std::vector<chronik::sdk::Endpoint> List() override;
  void AwaitChange() override;
  void Register(const chronik::sdk::Endpoint& self) override;
  bool Renew() override;
  void Deregister() override;

 private:
  std::string HealthTarget() const { return "/v1/health/service/" + service_ + "?passing=true"; }

  chronik_registry::HttpClient& http_;
  const std::string service_;
  const std::string token_header_;
  const int64_t ttl_ms_;
  uint64_t index_ = 1;    // of the last List
  std::string instance_;  // the id of this node's registration
};

}  // namespace chronik_discovery_consul
