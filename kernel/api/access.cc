// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/access.h"

#include <utility>

#include "kernel/protocol/errors.h"
#include "kernel/security/acl_names.h"

namespace chronik::api {
namespace {

std::vector<AclOperation> OperationsOf(ResourceType type) {
  using enum AclOperation;
  switch (type) {
    case ResourceType::kTopic:
      return {kRead, kWrite, kCreate, kDelete, kAlter, kDescribe, kDescribeConfigs, kAlterConfigs};
    case ResourceType::kGroup: return {kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
    default: return {kCreate, kAlter, kDescribe, kClusterAction, kDescribeConfigs, kAlterConfigs, kIdempotentWrite};
  }
}

protocol::KafkaError DenialOf(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic: return protocol::KafkaError::kTopicAuthorizationFailed;
    case ResourceType::kGroup: return protocol::KafkaError::kGroupAuthorizationFailed;
    case ResourceType::kTransactionalId: return protocol::KafkaError::kTransactionalIdAuthorizationFailed;
    default: return protocol::KafkaError::kClusterAuthorizationFailed;
  }
}

}  // namespace

bool Access::Decide(Permission permission, std::optional<std::string_view> name) const {
  const metadata::ImagePtr image = cluster_.image();
  const auto [operation, type] = std::pair(permission.operation, permission.type);
  auto& last = session_.last_allowed;
  if (last && last->image_version == image->version() && last->operation == operation && last->type == type &&
      name == last->name)
    return true;
  const bool allowed = security_.authorizer->Allows(
      image->clients().acls, {session_.principal(), session_.listener(), session_.address(), operation, type, name});
  if (allowed && name && name->size() <= metadata::kMaxNameBytes && !security_.authorizer->has_engine())
    last = {image->version(), operation, type, std::string(*name)};
  return allowed;
}

int16_t Access::Deny(Permission permission, std::string_view name) const {
  if (security_.audit != nullptr) {
    security_.audit->Record({security::AuditEvent::Kind::kDenied, session_.principal(), session_.listener(),
                             session_.address(), std::string(api_),
                             std::string(security::NameOf(permission.operation)) + ' ' +
                                 std::string(security::NameOf(permission.type)) + " '" +
                                 std::string(name.substr(0, metadata::kMaxNameBytes)) + "'"});
  }
  return protocol::ToInt16(DenialOf(permission.type));
}

int32_t Access::Operations(ResourceType type, std::string_view name) const {
  if (type == ResourceType::kCluster && !Allows(kDescribeCluster)) return 0;
  int32_t bits = 0;
  for (const AclOperation operation : OperationsOf(type)) {
    if (!enforced() || Decide({operation, type}, name)) bits |= int32_t{1} << static_cast<int>(operation);
  }
  return bits;
}

void Access::Finish(std::span<const int16_t> errors) {
  if (session_.TakeNewFailure()) RecordFailedAuthentication();
  if (changes_.empty() || security_.audit == nullptr) return;
  std::string result;
  for (const int16_t code : errors)
    result.append(result.empty() ? "" : ", ").append(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
  for (std::string& change : std::exchange(changes_, {})) {
    security_.audit->Record({security::AuditEvent::Kind::kChange, session_.principal(), session_.listener(),
                             session_.address(), std::string(api_), std::move(change), result.empty() ? "ok" : result});
  }
}

void Access::RecordFailedAuthentication() const {
  if (security_.audit == nullptr) return;
  const bool in_exchange = api_.empty() || api_ == "SaslAuthenticate";
  security_.audit->Record({security::AuditEvent::Kind::kAuthenticationFailed, session_.claimed_user(),
                           session_.listener(), session_.address(),
                           std::string(in_exchange ? security::MechanismName(session_.mechanism()) : api_),
                           session_.failure()});
}

}  // namespace chronik::api
