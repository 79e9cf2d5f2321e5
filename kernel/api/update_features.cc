// SPDX-License-Identifier: Apache-2.0
// UpdateFeatures (key 57): raises the cluster version. As in Kafka 4, all updates of a request succeed or fail
// together.
#include "kernel/protocol/generated/update_features.h"

#include <algorithm>
#include <format>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/features.h"
#include "kernel/api/table.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {
namespace {

using protocol::UpdateFeaturesRequest;

// The cluster version that the request asks for, if any.
Result<std::optional<int16_t>> WantedVersion(const Call& call, const UpdateFeaturesRequest& request) {
  std::optional<int16_t> version;
  std::set<std::string> names;
  const std::vector<KafkaFeature> rows = KafkaFeaturesOf(call.services.rows(), call.broker.cluster.settings());
  for (const auto& update : request.feature_updates) {
    const auto refuse = [&update](const std::string& why) {
      return Error{ErrorCode::kInvalidArgument, std::format("feature '{}' {}", update.feature, why)};
    };
    if (!names.insert(update.feature).second) return refuse("is named twice");
    if (update.feature == metadata::kClusterVersionFeature) {
      version = update.max_version_level;
      continue;
    }
    const auto row = std::ranges::find(rows, update.feature, &KafkaFeature::name);
    const std::string upgradable(metadata::kClusterVersionFeature);
    if (row == rows.end()) return refuse("does not exist; there is " + upgradable);
    if (update.max_version_level != row->level)
      return refuse(std::format("is always at level {}; an upgrade raises {}", row->level, upgradable));
  }
  return version;
}

void ReplyToUpdate(Call& call, const UpdateFeaturesRequest& request, const Status& status) {
  protocol::UpdateFeaturesResponse response;
  if (status.ok()) {
    for (const auto& update : request.feature_updates) response.results.emplace_back().feature = update.feature;
    return call.Reply(response);
  }
  const ErrorCode code = status.error().code;
  const bool refused = code == ErrorCode::kInvalidArgument || code == ErrorCode::kNotEnoughReplicas;
  response.error_code = refused ? protocol::ToInt16(protocol::KafkaError::kInvalidUpdateVersion) : ToCode(code);
  response.error_message = status.error().message;
  call.Reply(response);
}

}  // namespace

void HandleUpdateFeatures(CallPtr call) {
  UpdateFeaturesRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(protocol::UpdateFeaturesResponse(), kAlterCluster)) return;
  const auto version = WantedVersion(*call, request);
  if (!version.ok()) return ReplyToUpdate(*call, request, version.error());
  const std::optional<int16_t> wanted = *version;
  if (!wanted) return ReplyToUpdate(*call, request, {});
  if (!request.validate_only) call->access.NoteChange(std::format("cluster version {}", *wanted));
  broker::Broker& broker = call->broker;
  broker.admin.FinalizeUpgrade(
      *wanted, request.validate_only, std::chrono::milliseconds(std::max(request.timeout_ms, 0)),
      [call = std::move(call), request](const Status& status) { ReplyToUpdate(*call, request, status); });
}

}  // namespace chronik::api
