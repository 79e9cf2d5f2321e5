// SPDX-License-Identifier: Apache-2.0
// Checks what the process depends on besides its log store, its peers and its sink, which the broker watches itself.

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "kernel/health/conditions.h"
#include "kernel/main/node_impl.h"

namespace chronik::main {
namespace {

constexpr std::chrono::seconds kDependencyCheckInterval{1};
constexpr std::chrono::seconds kDependencyCheckAgeMax{30};

}  // namespace

void Node::Impl::WatchDataDirectory() {
  ExitIfDisplaced();
  control->Schedule(kDependencyCheckInterval, [this] { WatchDataDirectory(); });
}

// An orderly stop would write to whatever the path leads to, and a supervisor's restart would serve that.
void Node::Impl::ExitIfDisplaced() const {
  const Status in_place = data_paths.Check();
  if (in_place.ok() || !store->durable()) return;
  CHRONIK_LOG(kError) << "broker.data_dir: " << in_place.error().message << "; the broker stops with exit code "
                      << EX_CONFIG;
  ::_exit(EX_CONFIG);
}

void Node::Impl::WatchDependencies() {
  const auto files = std::make_shared<CredentialFiles>(setup.config, metrics);
  CheckDependencies(*files);
  dependency_timer =
      tasks.Schedule(kDependencyCheckInterval, kDependencyCheckInterval, [this, files] { CheckDependencies(*files); });
}

void Node::Impl::CheckDependencies(CredentialFiles& files) {
  std::vector<model::Finding> found;
  const auto add = [&found](health::Kind kind, const std::string& subject, const std::string& failure) {
    if (!failure.empty()) found.push_back(health::Found(kind, subject + failure));
  };
  files.Check(std::chrono::floor<std::chrono::seconds>(control->WallNow()).time_since_epoch().count(), found);
  add("listener_failing", "", server->WhyNotAccepting());
  if (security->keys() != nullptr) add("token_keys_failing", "security.oauth.jwks_url: ", security->keys()->failure());
  if (auto& plugin = security->plugins().authenticator)
    add("authenticator_failing", "plugins.authenticator ", plugin->Failure(control->Now()));
  if (discovery) add("discovery_failing", "discovery: ", discovered.failure());
  for (const auto& [kind, plugin] : setup.plugins) add("plugin_failed", "plugins." + kind + ": ", FailureOf(kind));
  const std::scoped_lock lock(findings_mutex);
  findings = {control->Now(), std::move(found)};
}

std::vector<model::Finding> Node::Impl::Findings() {
  const std::scoped_lock lock(findings_mutex);
  if (const auto& [time, found] = findings; control->Now() - time <= kDependencyCheckAgeMax) return found;
  return {health::Found("unknown", "the check of its certificates and plugins does not return")};
}

}  // namespace chronik::main
