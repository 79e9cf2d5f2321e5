// SPDX-License-Identifier: Apache-2.0
// Admits new connections by these limits: max.connections, max.connections.per.ip and
// connection_creation_rate. All shards share it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "kernel/api/quota_tracker.h"
#include "kernel/base/result.h"
#include "kernel/metadata/image.h"
#include "kernel/model/settings.h"

namespace chronik::api {

struct Admission {
  Duration delay{};                  // before the connection is served
  std::shared_ptr<void> place = {};  // the connection counts while this is held
};

class ConnectionGate {
 public:
  // As in Kafka, a connection that would have to wait longer is closed.
  static constexpr std::chrono::seconds kLongestDelay{1};

  // `hosts` are names of the address. kThrottled names the limit.
  Result<Admission> Admit(const metadata::MetadataImage& image, const model::Settings& settings,
                          const std::string& address, Instant now, const std::vector<std::string>& hosts = {});

 private:
  // Connections may outlast the gate.
  struct Counts {
    std::mutex mutex;
    std::map<std::string, int64_t> by_address;
    int64_t total = 0;
  };

  Result<std::shared_ptr<void>> TakePlace(const metadata::MetadataImage& image, const model::Settings& settings,
                                          const std::string& address);

  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
  QuotaTracker rates_;
};

}  // namespace chronik::api
