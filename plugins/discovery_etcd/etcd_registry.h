// SPDX-License-Identifier: Apache-2.0
// Nodes as keys in etcd, through its JSON gateway: <prefix><node id> holds "host:port" under a lease.
#pragma once

#include <string>

#include "plugins/registry/http_client.h"
#include "plugins/registry/registry.h"

namespace chronik_discovery_etcd {

class EtcdRegistry final : public chronik_registry::Registry {
 public:
  static constexpr const char* kName = "etcd";

  EtcdRegistry(const chronik::sdk::Host& host, chronik_registry::HttpClient& http);

  std::vector<chronik::sdk::Endpoint> List() override;
  void AwaitChange() override;
  void Register(const chronik::sdk::Endpoint& self) override;
  bool Renew() override;
  void Deregister() override;

 private:
  Json::Value Range() const;
  Json::Value Call(const std::string& method, Json::Value body);
  chronik_registry::HttpResponse Send(chronik_registry::HttpRequest request);

  chronik_registry::HttpClient& http_;
  const std::string prefix_;  // ends with '/'
  const std::string username_;
  const std::string password_;
  const int64_t ttl_s_;
  std::string token_;
  int64_t revision_ = 0;  // of the last List
  std::string lease_;
};

}  // namespace chronik_discovery_etcd
