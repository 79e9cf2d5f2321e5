// SPDX-License-Identifier: Apache-2.0
#include "plugins/registry/registry_discovery.h"

#include <algorithm>
#include <format>

#include <chronik/sdk/thread.h>

namespace chronik_registry {
namespace {

constexpr std::chrono::milliseconds kListIntervalMin{100};
constexpr std::chrono::seconds kRetryInterval{1};
constexpr uint64_t kDeregisterNsMax = 1'000'000'000;

// The message of what `action` throws; empty if it succeeds or is cancelled.
template <class Action>
std::string FailureOf(Action action) {
  try {
    action();
    return "";
  } catch (const chronik::sdk::Error& error) {
    return error.status() == CHR_E_CLOSED ? "" : error.what();
  } catch (const std::exception& error) {  // JSON of another shape
    return std::string("unexpected response: ") + error.what();
  }
}

}  // namespace

RegistryDiscovery::RegistryDiscovery(chronik::sdk::Host& host, const std::string& name, MakeRegistry make)
    : host_(host),
      name_(name),
      fallback_(chronik::sdk::ParseNodes(host.GetString("nodes"))),
      renewal_interval_(std::chrono::nanoseconds(host.GetInt("ttl") / 3)),
      failures_(host.DefineCounter(("chronik_discovery_" + name + "_failures_total").c_str(), "",
                                   "Requests to the registry that failed")),
      watch_http_(host, [this](const HttpRequest& r) { return stopping_ || (refresh_wanted_ && r.wait.count() > 0); }),
      watched_(make(host, watch_http_)),
      lease_http_(host, [this](const HttpRequest&) { return Clock::now() >= stop_deadline_.load(); }),
      lease_(make(host, lease_http_)) {}

void RegistryDiscovery::Start(chronik::sdk::DiscoverySink sink) {
  sink_ = sink;
  watcher_ = chronik::sdk::StartThread([this] { Watch(); });
  keeper_ = chronik::sdk::StartThread([this] { KeepRegistered(); });
}

void RegistryDiscovery::Stop(uint64_t timeout_ns) {
  {
    const std::scoped_lock lock(mutex_);
    stop_deadline_ = Clock::now() + std::chrono::nanoseconds(std::min(timeout_ns, kDeregisterNsMax));
    stopping_ = true;
  }
  changed_.notify_all();
  watch_http_.Wake();
  lease_http_.Wake();
  if (watcher_.joinable()) watcher_.join();
  if (keeper_.joinable()) keeper_.join();
}

chr_status RegistryDiscovery::Refresh() {
  const std::scoped_lock lock(mutex_);
  if (stopping_) return CHR_E_CLOSED;
  refresh_wanted_ = true;
  changed_.notify_all();
  watch_http_.Wake();
  return CHR_OK;
}

chr_status RegistryDiscovery::Announce(const chr_endpoint& me, chronik::sdk::Done&) {
  const std::scoped_lock lock(mutex_);
  if (stopping_) return CHR_E_CLOSED;
  self_ = chronik::sdk::Endpoint{.node_id = me.node_id, .address = std::string(chronik::sdk::ToView(me.address))};
  changed_.notify_all();
  return CHR_OK;
}

bool RegistryDiscovery::Pause(Clock::duration time, bool until_refresh) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, time, [&] { return stopping_ || (until_refresh && refresh_wanted_); });
  return !stopping_;
}

void RegistryDiscovery::Watch() {
  do {
    const bool asked_for = refresh_wanted_.exchange(false);
    Endpoints nodes;
    std::string failure = FailureOf([&] { nodes = chronik::sdk::InOrder(watched_->List()); });
    if (stopping_) return;
    Report(std::move(nodes), name_ + (failure.empty() ? " names no nodes" : ": " + failure), asked_for);
    if (failure.empty()) failure = FailureOf([this] { watched_->AwaitChange(); });
    if (failure.empty()) continue;
    failures_.Add();
    Pause(kRetryInterval, true);
  } while (Pause(kListIntervalMin));
}

void RegistryDiscovery::Report(Endpoints fresh, const std::string& why_not, bool asked_for) {
  const uint32_t origin = !fresh.empty()        ? CHR_DISCOVERY_FRESH
                          : !last_good_.empty() ? CHR_DISCOVERY_CACHED
                                                : CHR_DISCOVERY_FALLBACK;
  const bool same = reported_origin_ == origin && (fresh.empty() || chronik::sdk::SameButTtl(fresh, last_good_));
  if (same && !asked_for) return;
  reported_origin_ = origin;
  if (origin == CHR_DISCOVERY_FRESH) last_good_ = std::move(fresh);
  const Endpoints& nodes = origin == CHR_DISCOVERY_FALLBACK ? fallback_ : last_good_;
  if (nodes.empty()) return sink_.Failure(CHR_E_NOT_FOUND, why_not);
  sink_.Endpoints(nodes, origin, origin == CHR_DISCOVERY_FRESH ? "" : why_not);
}

void RegistryDiscovery::KeepRegistered() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return stopping_ || self_; });
  if (stopping_) return;
  const chronik::sdk::Endpoint self = *self_;
  lock.unlock();

  bool registered = false;
  std::string failure;
  do {
    const bool failed_before = !failure.empty();
    failure = FailureOf([&] {
      // Consul reports a lost registration with status 500, which the failure of the next endpoint can hide.
      if (registered && !failed_before && lease_->Renew()) return;
      registered = false;
      lease_->Register(self);
      registered = true;
      host_.Info(std::format("registered in {} as {}", name_, self.address));
    });
    if (!failure.empty()) failures_.Add();
    if (!failure.empty() && !failed_before)
      host_.Warn(std::format("cannot register in {}, and keeps trying: {}", name_, failure));
  } while (Pause(failure.empty() ? renewal_interval_ : std::min<Clock::duration>(renewal_interval_, kRetryInterval)));
  if (registered) FailureOf([this] { lease_->Deregister(); });  // otherwise it expires
}

}  // namespace chronik_registry
