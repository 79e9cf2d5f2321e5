// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/acl_names.h"

#include <array>
#include <format>

#include "kernel/base/ascii.h"

namespace chronik::security {
namespace {

using metadata::AclOperation;
using metadata::AclPermission;
using metadata::PatternType;
using metadata::ResourceType;

// The first name is that of the number 1.
constexpr auto NamesOf(ResourceType) {
  return std::to_array<std::string_view>(
      {"any", "topic", "group", "cluster", "transactional_id", "delegation_token", "user"});
}
constexpr auto NamesOf(PatternType) { return std::to_array<std::string_view>({"any", "match", "literal", "prefixed"}); }
constexpr auto NamesOf(AclPermission) { return std::to_array<std::string_view>({"any", "deny", "allow"}); }
constexpr auto NamesOf(AclOperation) {
  return std::to_array<std::string_view>({"any", "all", "read", "write", "create", "delete", "alter", "describe",
                                          "cluster_action", "describe_configs", "alter_configs", "idempotent_write",
                                          "create_tokens", "describe_tokens", "two_phase_commit"});
}

std::string LettersOf(std::string_view name) {
  std::string letters;
  for (const char c : name) {
    if (c != '_' && c != '-') letters += LowerLetter(c);
  }
  return letters;
}

}  // namespace

template <class Enum>
std::string_view NameOf(Enum value) {
  const auto names = NamesOf(value);
  const size_t index = static_cast<uint8_t>(value) - size_t{1};
  return index < names.size() ? names[index] : "";
}

template <class Enum>
Result<Enum> ParseName(std::string_view name) {
  const auto names = NamesOf(Enum::kAny);
  std::string known;
  for (size_t i = 0; i < names.size(); ++i) {
    if (LettersOf(names[i]) == LettersOf(name)) return static_cast<Enum>(i + 1);
    known += (i == 0 ? "" : ", ") + std::string(names[i]);
  }
  return Error{ErrorCode::kInvalidArgument, std::format("'{}' is not one of {}", name, known)};
}

template std::string_view NameOf(ResourceType);
template std::string_view NameOf(PatternType);
template std::string_view NameOf(AclOperation);
template std::string_view NameOf(AclPermission);
template Result<ResourceType> ParseName(std::string_view);
template Result<PatternType> ParseName(std::string_view);
template Result<AclOperation> ParseName(std::string_view);
template Result<AclPermission> ParseName(std::string_view);

std::string Describe(const metadata::Acl& acl) {
  const auto word = [](auto value) { return std::string(NameOf(value)) + ' '; };
  return std::format("{}{} from {} to {}{}{}'{}'", word(acl.grant.permission), acl.principal, acl.grant.host,
                     word(acl.grant.operation), word(acl.resource.pattern), word(acl.resource.type), acl.resource.name);
}

}  // namespace chronik::security
