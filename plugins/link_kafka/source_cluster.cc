// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/source_cluster.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <filesystem>
#include <format>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <thread>

namespace chronik::link_kafka {
namespace {

constexpr std::chrono::seconds kSilenceMax{8};
constexpr std::chrono::milliseconds kThrottleStep{10};
constexpr std::chrono::seconds kThrottleWaitMax{1};

// Concerns the link as a whole, so the message gets no address of a broker.
struct UnnamedAddress : sdk::Error {
  using sdk::Error::Error;
};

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

SourceCluster::SourceCluster(const chr_link_settings& settings, SharedTokens& tokens)
    : credentials_file_(sdk::ToView(settings.credentials_file)),
      cluster_id_(sdk::ToView(settings.cluster_id)),
      untrusted_address_((settings.flags & CHR_LINK_UNTRUSTED_ADDRESS) != 0),
      tokens_(tokens) {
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
      topology_ = Topology::Of(Call<protocol::MetadataResponse>(contact_, MetadataOf(topics), kMetadata));
      return;
    } catch (const sdk::Error&) {
      if (others.empty()) throw;
    }
  }
}

std::optional<int16_t> SourceCluster::CommonVersion(const Broker& broker, const Api& api) {
  for (const auto& offered : broker.versions.api_keys) {
    if (offered.api_key == api.key && offered.min_version <= api.highest && offered.max_version >= api.lowest)
      return std::min(offered.max_version, api.highest);
  }
  return std::nullopt;
}

int16_t SourceCluster::ChooseVersion(const Broker& broker, const Api& api) {
  if (const auto version = CommonVersion(broker, api)) return *version;
  throw std::runtime_error(LackOf(api));
}

std::string SourceCluster::LackOf(const Api& api) {
  return std::format("it lacks version {} of {}; a link needs the protocol of Kafka 2.8 or later", api.lowest,
                     api.name);
}

void SourceCluster::Use(const std::string& address, const std::function<void(Broker&)>& call) {
  if (interrupted_) throw sdk::Error(CHR_E_CANCELLED, "the session was interrupted");
  try {
    if (!brokers_.contains(address)) Connect(address);
    Broker& broker = brokers_.at(address);
    SleepUntil(broker.throttled_until);
    if (Clock::now() >= broker.login_due) LogInAgain(broker);
    call(broker);
  } catch (const UnnamedAddress&) {
    brokers_.erase(address);
    throw;
  } catch (const std::exception& failure) {
    brokers_.erase(address);
    throw sdk::Error(CHR_E_IO, std::format("source {}: {}", address, ForLinks(failure.what())));
  }
}

bool SourceCluster::Supports(const std::string& address, const Api& api) {
  Use(address, [](Broker&) {});
  return CommonVersion(brokers_.at(address), api).has_value();
}

std::string SourceCluster::ConnectedAddress(int32_t broker) const {
  const auto found = topology_.brokers.find(broker);
  return found != topology_.brokers.end() && brokers_.contains(found->second) ? found->second : "";
}

bool SourceCluster::AwaitThrottle(int32_t broker, Clock::time_point not_before) const {
  if (const auto found = brokers_.find(ConnectedAddress(broker)); found != brokers_.end())
    not_before = std::max(not_before, found->second.throttled_until);
  SleepUntil(std::min(not_before, Clock::now() + kThrottleWaitMax));
  return Clock::now() >= not_before;
}

void SourceCluster::SleepUntil(Clock::time_point time) const {
  while (Clock::now() < time && !interrupted_)
    std::this_thread::sleep_until(std::min(time, Clock::now() + kThrottleStep));
  if (interrupted_) throw sdk::Error(CHR_E_CANCELLED, "the session was interrupted");
}

// The file is read for each login, so credentials can be renewed. The brokers that a named address advertises are
// trusted as it is.
client::ClientConfig SourceCluster::ReadCredentials() {
  if (credentials_file_.empty()) return {};
  std::error_code ignored;
  if (std::filesystem::is_other(credentials_file_, ignored))
    throw std::runtime_error(credentials_file_ + " is not a regular file");
  client::ClientConfig config = client::ReadClientConfig(credentials_file_);
  const auto is_named = [&](const std::string& address) { return config.NamesServer(address); };
  if (untrusted_address_ && config.sasl() && !std::ranges::all_of(bootstrap_, is_named)) {
    std::string list;
    for (const std::string& address : bootstrap_) list += (list.empty() ? "" : ",") + address;
    throw UnnamedAddress(
        CHR_E_CONFIG,
        "--source-config does not name this source; for a remote command, add to it the line bootstrap.servers=" +
            list);
  }
  if (config.tokens) config.tokens = tokens_.Share(credentials_file_, config.tokens);
  return config;
}

void SourceCluster::LogInAgain(Broker& broker) {
  const client::ClientConfig config = ReadCredentials();
  // A secret that is meant for TLS must not go over an older connection without it.
  if (config.protocol != broker.security_protocol)
    throw std::runtime_error("security.protocol has changed to " + config.protocol + "; connecting again");
  broker.login_due = client::LogIn(broker.connection, config);
}

void SourceCluster::Connect(const std::string& address) {
  const client::ClientConfig config = ReadCredentials();
  Broker& broker =
      brokers_.try_emplace(address, address, config, client::Patience{kSilenceMax, &interrupted_}).first->second;
  try {
    broker.versions = broker.connection.Call<protocol::ApiVersionsResponse>(protocol::ApiVersionsRequest(), 0);
    if (config.sasl()) broker.login_due = client::LogIn(broker.connection, config);
    const int16_t version = ChooseVersion(broker, kMetadata);
    const auto id =
        broker.connection.Call<protocol::MetadataResponse>(MetadataOf(std::set<std::string>()), version).cluster_id;
    if (!cluster_id_.empty() && id != cluster_id_)
      throw std::runtime_error(std::format("cluster {} was replaced by {}", cluster_id_, id.value_or("another")));
  } catch (const client::ConnectionDropped&) {
    client::DiagnoseDrop(address, config, Clock::now() + std::chrono::seconds(2));
    throw;
  }
}

}  // namespace chronik::link_kafka
