// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/connection_gate.h"

#include <format>
#include <utility>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::api {
namespace {

int64_t LimitOf(const metadata::MetadataImage& image, const model::Settings& settings, const char* name) {
  if (const std::optional<int64_t> dynamic = metadata::DynamicInteger(image, settings.node_id, name)) return *dynamic;
  const auto written = settings.static_configs.find(name);
  if (written == settings.static_configs.end()) return INT64_MAX;
  return metadata::ParseConfigInteger(written->second).value_or(INT64_MAX);
}

}  // namespace

Result<std::shared_ptr<void>> ConnectionGate::TakePlace(const metadata::MetadataImage& image,
                                                        const model::Settings& settings, const std::string& address) {
  const std::scoped_lock lock(counts_->mutex);
  const auto known = counts_->by_address.find(address);
  const int64_t from_there = known != counts_->by_address.end() ? known->second : 0;
  for (const auto& [limit, count] :
       {std::pair(metadata::kMaxConnections, counts_->total), std::pair(metadata::kMaxConnectionsPerIp, from_there)}) {
    if (count < LimitOf(image, settings, limit)) continue;
    return Error{ErrorCode::kThrottled, std::format("there are {} connections already ({})", count, limit)};
  }
  ++counts_->total;
  ++counts_->by_address[address];
  return std::shared_ptr<void>(nullptr, [counts = counts_, address](void*) {
    const std::scoped_lock leaving(counts->mutex);
    --counts->total;
    if (--counts->by_address[address] == 0) counts->by_address.erase(address);
  });
}

Result<Admission> ConnectionGate::Admit(const metadata::MetadataImage& image, const model::Settings& settings,
                                        const std::string& address, Instant now,
                                        const std::vector<std::string>& hosts) {
  Result<std::shared_ptr<void>> place = TakePlace(image, settings, address);
  if (!place.ok()) return place.error();
  const std::optional<security::Quota> quota = security::QuotaOfAddress(image.clients(), address, hosts);
  const Duration delay = quota ? rates_.Charge(*quota, 1, now) : Duration(0);
  if (delay <= kLongestDelay) return Admission{delay, *std::move(place)};
  rates_.Charge(*quota, -1, now);  // else a client that retries would never get in
  return Error{ErrorCode::kThrottled, "its address exceeds its connection_creation_rate"};
}

}  // namespace chronik::api
