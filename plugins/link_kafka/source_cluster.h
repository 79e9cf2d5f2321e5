// SPDX-License-Identifier: Apache-2.0
// One session's connections to the source. Each is authenticated, and checked to belong to the right cluster.
// Errors are thrown as sdk::Error.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/protocol/generated/api_versions.h"
#include "plugins/link_kafka/responses.h"
#include "tools/client/kafka_connection.h"

namespace chronik::link_kafka {

class SourceCluster {
 public:
  explicit SourceCluster(const chr_link_settings& settings);

  // Any thread.
  void Interrupt() noexcept { interrupted_ = true; }

  // Reads the metadata of these topics, or of all, from any broker that responds.
  void Refresh(const std::optional<std::set<std::string>>& topics);
  const Topology& topology() const { return topology_; }
  // The broker that the topology is from.
  const std::string& contact() const { return contact_; }

  // Uses the highest version in the range that the broker has. A connection that fails is closed.
  template <class Response, class Request>
  Response Call(const std::string& address, const Request& request, int16_t lowest, int16_t highest) {
    Response response;
    Use(address, [&](Broker& broker) {
      response = broker.connection.Call<Response>(request, ChooseVersion(broker, Request::kApiKey, lowest, highest));
      broker.throttled_until = Clock::now() + std::chrono::milliseconds(response.throttle_time_ms);
    });
    return response;
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct Broker {
    Broker(const std::string& address, const client::ClientConfig& config, client::Patience patience)
        : connection(address, config, std::nullopt, patience) {}
    client::KafkaConnection connection;
    protocol::ApiVersionsResponse versions;
    Clock::time_point throttled_until;
  };

  static int16_t ChooseVersion(const Broker& broker, int16_t key, int16_t lowest, int16_t highest);
  void Use(const std::string& address, const std::function<void(Broker&)>& call);
  void Connect(const std::string& address);

  const std::string credentials_file_;
  const std::string cluster_id_;
  std::vector<std::string> bootstrap_;
  std::atomic<bool> interrupted_{false};
  std::map<std::string, Broker> brokers_;  // by address
  std::string contact_;
  Topology topology_;
};

}  // namespace chronik::link_kafka
