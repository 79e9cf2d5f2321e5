// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/connection_guard.h"

#include <format>
#include <utility>

#include "tools/ctl/destination.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/warn_once.h"

namespace chronik::ctl {

// An attempt has half of --timeout, so that its warning comes before the command gives up.
ConnectionGuard::ConnectionGuard(const Globals& globals, std::string cluster_id)
    : client_(globals.client),
      timeout_(std::chrono::milliseconds(std::chrono::seconds(globals.timeout_s)) / 2),
      cluster_id_(std::move(cluster_id)) {}

bool ConnectionGuard::Admits(const std::string& address) {
  std::string found;
  try {
    const auto identify = [&found](client::KafkaConnection& connection) { found = CheckDestination(connection, {}); };
    AskOne(address, client_, timeout_, identify, &stopped_);
  } catch (const std::exception& failure) {
    Report(std::format("cannot reach the broker at {}: {}", address, failure.what()));
    return !stopped_;
  }
  const std::scoped_lock lock(mutex_);
  if (cluster_id_.empty()) cluster_id_ = found;
  if (!found.empty() && found != cluster_id_) {
    Report(std::format("not using {}, which leads to another cluster: {} instead of {}", address, found, cluster_id_));
    return false;
  }
  bootstrapped_ = true;
  return true;
}

void ConnectionGuard::Report(const std::string& problem) const {
  if (bootstrapped_ && !stopped_) WarnOnce(problem);
}

}  // namespace chronik::ctl
