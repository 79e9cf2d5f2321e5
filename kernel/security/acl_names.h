// SPDX-License-Identifier: Apache-2.0
// The names of the parts of an ACL in the admin API and the audit log: Kafka's, in lower case.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/metadata/acl.h"

namespace chronik::security {

// For ResourceType, PatternType, AclOperation and AclPermission. Empty if the number has no meaning.
template <class Enum>
std::string_view NameOf(Enum value);

// Ignores case, '_' and '-', so that "DescribeConfigs" is "describe_configs". kInvalidArgument lists the names.
template <class Enum>
Result<Enum> ParseName(std::string_view name);

// "allow User:alice from * to read prefixed topic 'orders.'"
std::string Describe(const metadata::Acl& acl);

}  // namespace chronik::security
