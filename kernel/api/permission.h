// SPDX-License-Identifier: Apache-2.0
// The permissions that requests need, and the rule of an API, which lists those that its handler asks for.
#pragma once

#include <cstdint>

#include "kernel/metadata/acl.h"

namespace chronik::api {

using metadata::AclOperation;
using metadata::ResourceType;

struct Permission {
  AclOperation operation;
  ResourceType type;
};

inline constexpr Permission kReadTopic{AclOperation::kRead, ResourceType::kTopic};
inline constexpr Permission kWriteTopic{AclOperation::kWrite, ResourceType::kTopic};
inline constexpr Permission kCreateTopic{AclOperation::kCreate, ResourceType::kTopic};
inline constexpr Permission kDeleteTopic{AclOperation::kDelete, ResourceType::kTopic};
inline constexpr Permission kAlterTopic{AclOperation::kAlter, ResourceType::kTopic};
inline constexpr Permission kDescribeTopic{AclOperation::kDescribe, ResourceType::kTopic};
inline constexpr Permission kDescribeConfigsTopic{AclOperation::kDescribeConfigs, ResourceType::kTopic};
inline constexpr Permission kAlterConfigsTopic{AclOperation::kAlterConfigs, ResourceType::kTopic};

inline constexpr Permission kReadGroup{AclOperation::kRead, ResourceType::kGroup};
inline constexpr Permission kDeleteGroup{AclOperation::kDelete, ResourceType::kGroup};
inline constexpr Permission kDescribeGroup{AclOperation::kDescribe, ResourceType::kGroup};
inline constexpr Permission kDescribeConfigsGroup{AclOperation::kDescribeConfigs, ResourceType::kGroup};
inline constexpr Permission kAlterConfigsGroup{AclOperation::kAlterConfigs, ResourceType::kGroup};

inline constexpr Permission kCreateCluster{AclOperation::kCreate, ResourceType::kCluster};
inline constexpr Permission kDeleteCluster{AclOperation::kDelete, ResourceType::kCluster};
inline constexpr Permission kAlterCluster{AclOperation::kAlter, ResourceType::kCluster};
inline constexpr Permission kDescribeCluster{AclOperation::kDescribe, ResourceType::kCluster};
inline constexpr Permission kClusterActionCluster{AclOperation::kClusterAction, ResourceType::kCluster};
inline constexpr Permission kDescribeConfigsCluster{AclOperation::kDescribeConfigs, ResourceType::kCluster};
inline constexpr Permission kAlterConfigsCluster{AclOperation::kAlterConfigs, ResourceType::kCluster};
inline constexpr Permission kIdempotentWriteCluster{AclOperation::kIdempotentWrite, ResourceType::kCluster};

inline constexpr Permission kWriteTransactionalId{AclOperation::kWrite, ResourceType::kTransactionalId};
inline constexpr Permission kDescribeTransactionalId{AclOperation::kDescribe, ResourceType::kTransactionalId};

// It has no default constructor, so a row of the API table does not compile without one.
class Rule {
 public:
  template <class... More>
  constexpr explicit Rule(Permission first, More... more) : bits_((BitOf(first) | ... | BitOf(more))) {}
  static constexpr Rule Open() { return Rule(uint64_t{0}); }
  // For an API that needs authentication, but no permission. No operation has the number of this bit.
  static constexpr Rule Authenticated() { return Rule(uint64_t{1}); }

  constexpr bool Has(Permission permission) const { return (bits_ & BitOf(permission)) != 0; }
  constexpr bool open() const { return bits_ == 0; }

 private:
  constexpr explicit Rule(uint64_t bits) : bits_(bits) {}
  static constexpr uint64_t BitOf(Permission permission) {
    const int type = static_cast<int>(permission.type) - static_cast<int>(ResourceType::kTopic);
    return uint64_t{1} << (16 * type + static_cast<int>(permission.operation));
  }

  uint64_t bits_;
};

}  // namespace chronik::api
