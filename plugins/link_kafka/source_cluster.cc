// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/source_cluster.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <filesystem>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <thread>

#include "tools/client/failure.h"
#include "tools/client/kafka_login.h"

namespace chronik::link_kafka {
namespace {

constexpr std::chrono::seconds kSilenceMax{8};
constexpr std::chrono::milliseconds kThrottleStep{10};
constexpr int16_t kMetadataWithTopicIds = 10;
constexpr int16_t kMetadataHighest = 12;

// The shared client names the option of the other commands.
std::string ForLinks(std::string message) {
  constexpr std::string_view kOption = "--client-config";
  if (const size_t at = message.find(kOption); at != std::string::npos)
    message.replace(at, kOption.size(), "--source-config");
  return message;
}

protocol::MetadataRequest MetadataOf(const std::optional<std::set<std::string>>& topics) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (!topics) return request;
  request.topics.emplace();
  for (const std::string& name : *topics) request.topics->push_back({{}, name});
  return request;
}

}  // namespace

SourceCluster::SourceCluster(const chr_link_settings& settings)
    : credentials_file_(sdk::ToView(settings.credentials_file)), cluster_id_(sdk::ToView(settings.cluster_id)) {
  std::istringstream addresses{std::string(sdk::ToView(settings.address))};
  for (std::string address; std::getline(addresses, address, ',');) bootstrap_.push_back(address);
  if (bootstrap_.empty()) throw sdk::Error(CHR_E_CONFIG, "the source has no address");
  contact_ = bootstrap_.front();
}

void SourceCluster::Refresh(const std::optional<std::set<std::string>>& topics) {
  std::set<std::string> others(bootstrap_.begin(), bootstrap_.end());
  for (const auto& [id, address] : topology_.brokers) others.insert(address);
  for (;; contact_ = *others.begin()) {
    others.erase(contact_);
    try {
      topology_ = Topology::Of(
          Call<protocol::MetadataResponse>(contact_, MetadataOf(topics), kMetadataWithTopicIds, kMetadataHighest));
      return;
    } catch (const sdk::Error&) {
      if (others.empty()) throw;
    }
  }
}

int16_t SourceCluster::ChooseVersion(const Broker& broker, int16_t key, int16_t lowest, int16_t highest) {
  for (const auto& api : broker.versions.api_keys) {
    if (api.api_key == key && api.min_version <= highest && api.max_version >= lowest)
      return std::min(api.max_version, highest);
  }
  throw std::runtime_error("it lacks version " + std::to_string(lowest) + " of API " + std::to_string(key) +
                           "; a link needs Kafka 2.8 or later");
}

void SourceCluster::Use(const std::string& address, const std::function<void(Broker&)>& call) {
  if (interrupted_) throw sdk::Error(CHR_E_CANCELLED, "the session was interrupted");
  try {
    if (!brokers_.contains(address)) Connect(address);
    Broker& broker = brokers_.at(address);
    while (Clock::now() < broker.throttled_until && !interrupted_) std::this_thread::sleep_for(kThrottleStep);
    call(broker);
  } catch (const std::exception& failure) {
    brokers_.erase(address);
    throw sdk::Error(CHR_E_IO, "source " + address + ": " + ForLinks(failure.what()));
  }
}

// The file is read for each connection, so credentials can be renewed.
void SourceCluster::Connect(const std::string& address) {
  std::error_code ignored;
  if (std::filesystem::is_other(credentials_file_, ignored))
    throw std::runtime_error(credentials_file_ + " is not a regular file");
  const auto config = credentials_file_.empty() ? client::ClientConfig() : client::ReadClientConfig(credentials_file_);
  Broker& broker =
      brokers_.try_emplace(address, address, config, client::Patience{kSilenceMax, &interrupted_}).first->second;
  try {
    broker.versions = broker.connection.Call<protocol::ApiVersionsResponse>(protocol::ApiVersionsRequest(), 0);
    if (config.sasl()) client::LogIn(broker.connection, config);
    const int16_t version =
        ChooseVersion(broker, protocol::MetadataRequest::kApiKey, kMetadataWithTopicIds, kMetadataHighest);
    const auto id =
        broker.connection.Call<protocol::MetadataResponse>(MetadataOf(std::set<std::string>()), version).cluster_id;
    if (!cluster_id_.empty() && id != cluster_id_)
      throw std::runtime_error("cluster " + cluster_id_ + " was replaced by " + id.value_or("another"));
  } catch (const client::ConnectionDropped&) {
    client::DiagnoseDrop(address, config, Clock::now() + std::chrono::seconds(2));
    throw;
  }
}

}  // namespace chronik::link_kafka
