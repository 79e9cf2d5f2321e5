// SPDX-License-Identifier: Apache-2.0
// A discovery over a Registry. One thread lists and watches the nodes; another keeps this node registered, so that a
// long poll never delays a renewal.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "plugins/registry/http_client.h"
#include "plugins/registry/registry.h"

namespace chronik_registry {

class RegistryDiscovery {
 public:
  using MakeRegistry = std::unique_ptr<Registry> (*)(const chronik::sdk::Host& host, HttpClient& http);

  // `name` is that of the registry, as in metrics and messages. Throws Error(CHR_E_CONFIG).
  RegistryDiscovery(chronik::sdk::Host& host, const std::string& name, MakeRegistry make);
  ~RegistryDiscovery() { Stop(0); }

  void Start(chronik::sdk::DiscoverySink sink);
  // Withdraws the registration, if the registry answers within the timeout and a second.
  void Stop(uint64_t timeout_ns);
  chr_status Refresh();
  // Completes at once. The registration is made, and made again after any outage, in the background.
  chr_status Announce(const chr_endpoint& me, chronik::sdk::Done& done);

 private:
  using Clock = std::chrono::steady_clock;
  using Endpoints = std::vector<chronik::sdk::Endpoint>;

  void Watch();
  void Report(Endpoints fresh, const std::string& why_not, bool asked_for);
  void KeepRegistered();
  // False if the instance stops meanwhile.
  bool Pause(Clock::duration time, bool until_refresh = false);

  chronik::sdk::Host& host_;
  const std::string name_;
  const Endpoints fallback_;
  const Clock::duration renewal_interval_;
  const chronik::sdk::Counter failures_;
  chronik::sdk::DiscoverySink sink_;

  // The atomics change under the mutex, and are read without it to cancel requests.
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> refresh_wanted_{false};
  std::atomic<Clock::time_point> stop_deadline_{Clock::time_point::max()};
  std::optional<chronik::sdk::Endpoint> self_;

  // The watching thread's.
  HttpClient watch_http_;
  const std::unique_ptr<Registry> watched_;
  Endpoints last_good_;
  std::optional<uint32_t> reported_origin_;

  // The registering thread's.
  HttpClient lease_http_;
  const std::unique_ptr<Registry> lease_;

  std::thread watcher_;
  std::thread keeper_;
};

// The plugin class of the registry `R`, which has a static kName and is constructed from a Host and an HttpClient.
template <class R>
class DiscoveryBy : public RegistryDiscovery {
 public:
  explicit DiscoveryBy(chronik::sdk::Host& host) : RegistryDiscovery(host, R::kName, &Make) {}

 private:
  static std::unique_ptr<Registry> Make(const chronik::sdk::Host& host, HttpClient& http) {
    return std::make_unique<R>(host, http);
  }
};

}  // namespace chronik_registry
