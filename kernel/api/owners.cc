// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/owners.h"

#include <format>
#include <string_view>

#include "kernel/api/config_values.h"
#include "kernel/metadata/owners.h"

namespace chronik::api {
namespace {

struct OwnerRights {
  Permission read;
  Permission write;
  std::string_view resource = metadata::kClusterResource;
};

OwnerRights RightsOfOwner(std::string_view key) {
  const std::string_view kind = metadata::KindOfOwnerKey(key);
  if (kind == metadata::kOwnedTopic) return {kDescribeConfigsTopic, kAlterConfigsTopic, key.substr(kind.size())};
  if (kind == metadata::kOwnedGroup) return {kDescribeConfigsGroup, kAlterConfigsGroup, key.substr(kind.size())};
  return {kDescribeConfigsCluster, kAlterConfigsCluster};
}

}  // namespace

Status DescribeOwners(const Access& access, const metadata::MetadataImage& image, const std::string& kind,
                      protocol::DescribeConfigsResponse::DescribeConfigsResult& out) {
  if (kind.empty() || metadata::KindOfOwnerKey(kind) != kind || metadata::IsOwnerOfAccess(kind))
    return Error{ErrorCode::kInvalidArgument, "'" + kind + "' is no kind of object whose owners this request lists"};
  // A denial is not audited, because `apply` also asks for the kinds that its file does not mention.
  if (const Permission read = RightsOfOwner(kind).read; read.type == ResourceType::kCluster && !access.Allows(read))
    return Error{ErrorCode::kUnauthorized, kDeniedMessage};
  image.clients().resource_configs.ForEach([&](const metadata::ResourceName& resource, const auto& configs) {
    if (resource.first != metadata::kOwnerResource || !resource.second.starts_with(kind)) return;
    if (const OwnerRights rights = RightsOfOwner(resource.second); !access.Allows(rights.read, rights.resource)) return;
    auto& config = out.configs.emplace_back();
    config.name = resource.second;
    config.value = configs.begin()->second;
    config.config_source = static_cast<int8_t>(ConfigSource::kDefault);
  });
  return {};
}

int16_t CheckOwnerChange(const Access& access, const std::string& key) {
  const OwnerRights rights = RightsOfOwner(key);
  return access.Check(rights.write, rights.resource);
}

Result<metadata::ChangeResourceConfigs> PlanOwnerChange(const model::TopicConfigChange& change) {
  const std::string& key = change.topic;
  if (metadata::KindOfOwnerKey(key).empty() || metadata::IsOwnerOfAccess(key) || key.size() > metadata::kMaxNameBytes)
    return Error{ErrorCode::kInvalidArgument,
                 "'" + key.substr(0, metadata::kMaxNameBytes) + "' is no key whose owner this request sets"};
  if (change.changes.size() != 1 || change.changes.front().name != metadata::kOwnerConfig)
    return Error{ErrorCode::kInvalidConfig, "the only config of '" + key + "' is 'owner'"};
  const auto& [name, how, value] = change.changes.front();
  if (how == model::ConfigChange::How::kDelete) return metadata::SetOwner(key, std::nullopt);
  if (how != model::ConfigChange::How::kSet || !value || value->empty() || value->size() > metadata::kMaxNameBytes) {
    return Error{
        ErrorCode::kInvalidConfig,
        std::format("the owner of '{}' can only be deleted, or set to 1 to {} bytes", key, metadata::kMaxNameBytes)};
  }
  return metadata::SetOwner(key, value);
}

}  // namespace chronik::api
