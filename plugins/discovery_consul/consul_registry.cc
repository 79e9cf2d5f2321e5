// SPDX-License-Identifier: Apache-2.0
#include "plugins/discovery_consul/consul_registry.h"

#include <algorithm>
#include <cctype>
#include <format>

#include <chronik/sdk/address.h>

namespace chronik_discovery_consul {

using chronik::sdk::Endpoint;
using chronik::sdk::Error;

ConsulRegistry::ConsulRegistry(const chronik::sdk::Host& host, chronik_registry::HttpClient& http)
    : http_(http),
      service_(host.GetString("service")),
      token_header_(host.GetString("token").empty() ? "" : "X-Consul-Token: " + std::string(host.GetString("token"))),
      ttl_ms_(host.GetInt("ttl") / 1'000'000) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (service_.empty() || !std::ranges::all_of(service_, is_plain))
    throw Error(CHR_E_CONFIG, "service: '" + service_ + "' is not a name of letters, digits, '-' and '_'");
  if (token_header_.find_first_of("\r\n") != std::string::npos) throw Error(CHR_E_CONFIG, "token: it has a line break");
}

std::vector<Endpoint> ConsulRegistry::List() {
  chronik_registry::HttpResponse response = http_.Send({"GET", HealthTarget(), {}, token_header_});
  std::vector<Endpoint> nodes;
  for (const Json::Value& entry : response.Parse()) {
    const Json::Value& service = entry["Service"];
    const std::string host = service["Address"].asString();
    const chronik::sdk::Address address{host.empty() ? entry["Node"]["Address"].asString() : host,
                                        static_cast<uint16_t>(service["Port"].asUInt())};
    chronik_registry::AddIfValid(service["Meta"]["node_id"].asString(), FormatAddress(address), nodes);
  }
  index_ = std::max<uint64_t>(1, std::stoull(response.headers["x-consul-index"]));  // 0 would not block
  return nodes;
}

void ConsulRegistry::AwaitChange() {
  constexpr std::chrono::seconds kJitter{2};  // Consul adds up to a sixteenth to the time
  const std::string query = std::format("&index={}&wait={}s", index_, (chronik_registry::kWatchTime - kJitter).count());
  http_.Send({"GET", HealthTarget() + query, {}, token_header_, chronik_registry::kWatchTime}).Check();
}

void ConsulRegistry::Register(const Endpoint& self) {
  const chronik::sdk::Address address = chronik::sdk::ParseAddress("the node's address", self.address);
  instance_ = std::format("{}-{}", service_, self.node_id);
  Json::Value service;
  service["ID"] = instance_;
  service["Name"] = service_;
  service["Address"] = address.host;
  service["Port"] = address.port;
  service["Meta"]["node_id"] = std::to_string(self.node_id);
  service["Check"]["TTL"] = std::format("{}ms", ttl_ms_);
  service["Check"]["Status"] = "passing";
  service["Check"]["DeregisterCriticalServiceAfter"] = "10m";
  http_.Send({"GET", HealthTarget(), {}, token_header_});  // as in Renew
  http_.Send({"PUT", "/v1/agent/service/register", service, token_header_}).Check();
  Renew();  // the agent keeps the state of a check that it had before, which may be critical
}

// An agent that does not know the check answers 404, or 500 in older versions. One that has lost its servers would
// still answer 200, so a listing first moves on from it.
bool ConsulRegistry::Renew() {
  http_.Send({"GET", HealthTarget(), {}, token_header_});
  return http_.Send({"PUT", "/v1/agent/check/pass/service:" + instance_, {}, token_header_}).status == 200;
}

void ConsulRegistry::Deregister() {
  http_.Send({"PUT", "/v1/agent/service/deregister/" + instance_, {}, token_header_}).Check();
}

}  // namespace chronik_discovery_consul
