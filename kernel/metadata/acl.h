// SPDX-License-Identifier: Apache-2.0
// Kafka's access control entries. The enumerators have the numbers of the Kafka protocol, and are stored.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace chronik::metadata {

// kAny and kMatch occur in filters only.
enum class ResourceType : int8_t { kAny = 1, kTopic, kGroup, kCluster, kTransactionalId, kDelegationToken, kUser };
enum class PatternType : int8_t { kAny = 1, kMatch, kLiteral, kPrefixed };
enum class AclPermission : int8_t { kAny = 1, kDeny, kAllow };
enum class AclOperation : int8_t {
  kAny = 1,
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
  kCreateTokens,
  kDescribeTokens,
  kTwoPhaseCommit,
};

inline constexpr std::string_view kClusterResource = "kafka-cluster";
inline constexpr std::string_view kWildcard = "*";  // as a literal resource name or as a host
inline constexpr std::string_view kEveryUser = "User:*";
inline constexpr size_t kMaxNameBytes = 1024;  // of a resource, principal, user, group or client id in the metadata

struct AclResource {
  ResourceType type = ResourceType::kTopic;
  PatternType pattern = PatternType::kLiteral;
  std::string name;
  friend auto operator<=>(const AclResource&, const AclResource&) = default;
};

struct AclGrant {
  std::string host;
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kDeny;
  friend auto operator<=>(const AclGrant&, const AclGrant&) = default;
};

struct Acl {
  std::string principal;
  AclResource resource;
  AclGrant grant;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

}  // namespace chronik::metadata
