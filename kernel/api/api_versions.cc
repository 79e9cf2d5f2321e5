// SPDX-License-Identifier: Apache-2.0
// ApiVersions (key 18): what this broker speaks, straight from the handler table, and the feature levels of the
// cluster.
#include "kernel/protocol/generated/api_versions.h"

#include <algorithm>
#include <string_view>

#include <utility>
#include "kernel/api/features.h"
#include "kernel/api/table.h"
#include "kernel/metadata/cluster_id.h"
#include "kernel/metadata/image.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {
namespace {

constexpr int16_t kFirstWithNames = 3;

bool IsAlphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

// Letters, digits, and inside of them '-' and '.', so that the name may become part of a metric's name (KIP-511).
bool IsSoftwareName(std::string_view name) {
  return !name.empty() && IsAlphanumeric(name.front()) && IsAlphanumeric(name.back()) &&
         std::ranges::all_of(name, [](char c) { return IsAlphanumeric(c) || c == '-' || c == '.'; });
}

void AddFeatures(const Rows& rows, const broker::ClusterView& cluster, protocol::ApiVersionsResponse& response) {
  const metadata::ImagePtr image = cluster.image();
  const std::string name(metadata::kClusterVersionFeature);
  const auto version = static_cast<int16_t>(image->cluster_version());
  const metadata::ClusterVersion highest = cluster.settings().highest_cluster_version;
  response.supported_features.push_back({name, metadata::kOldestClusterVersion, static_cast<int16_t>(highest)});
  response.finalized_features.push_back({name, version, version});
  for (const auto& [feature, level, lowest_level] : KafkaFeaturesOf(rows, cluster.settings())) {
    response.supported_features.push_back({feature, lowest_level, level});
    response.finalized_features.push_back({feature, level, level});
  }
  response.finalized_features_epoch = static_cast<int64_t>(image->version());
}

}  // namespace

void HandleApiVersions(CallPtr call) {
  protocol::ApiVersionsRequest request;
  protocol::ApiVersionsResponse response;
  // A client that cannot spell its own name is told so in a way that it understands (KIP-511).
  const bool decoded = request.Decode(call->reader, call->version()).ok();
  if (!decoded || request.cluster_id.has_value() != (request.node_id != -1) ||
      (call->version() >= kFirstWithNames &&
       (!IsSoftwareName(request.client_software_name) || !IsSoftwareName(request.client_software_version)))) {
    response.error_code = protocol::ToInt16(protocol::KafkaError::kInvalidRequest);
    return call->Reply(response);
  }
  call->session.software_name = request.client_software_name.substr(0, UINT8_MAX);
  call->session.software_version = request.client_software_version.substr(0, UINT8_MAX);
  // The address now belongs to another broker than the client's metadata says (KIP-1242).
  const broker::ClusterView& cluster = call->broker.cluster;
  const std::string id =
      metadata::ClusterIdForClient(cluster.image()->cluster_id(), call->header.client_id.value_or(""));
  if (request.cluster_id &&
      (request.cluster_id != id || std::cmp_not_equal(request.node_id, cluster.settings().node_id.value))) {
    response.error_code = protocol::ToInt16(protocol::KafkaError::kRebootstrapRequired);
    return call->Reply(response);
  }
  // Every listener advertises SASL, as in Kafka: franz-go takes a broker without SaslHandshake for Kafka 0.9.
  for (const ApiEntry& api : call->services.rows().apis)
    response.api_keys.push_back({api.key, api.min_version, api.max_version});
  AddFeatures(call->services.rows(), cluster, response);
  call->Reply(response);
}

}  // namespace chronik::api
