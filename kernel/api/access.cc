// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/access.h"

#include <algorithm>
#include <format>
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

std::string AuditResult(std::span<const int16_t> codes) {
  std::string result;
  for (const int16_t code : codes) {
    if (code == 0) continue;
    result.append(result.empty() ? "" : ", ").append(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
  }
  return result.empty() ? "ok" : result;
}

}  // namespace

const security::PrincipalGroups& Access::Groups(const metadata::MetadataImage& image) const {
  return security_.authorizer->has_engine() ? session_.groups() : session_.GroupsWithAcls(image);
}

security::Verdict Access::Decide(Permission permission, std::optional<std::string_view> name) const {
  const metadata::ImagePtr image = cluster_.image();
  const auto [operation, type] = std::pair(permission.operation, permission.type);
  auto& last = session_.last_allowed;
  if (last && last->image_version == image->version() && last->operation == operation && last->type == type &&
      name == last->name)
    return {true, last->group};
  const security::Verdict verdict = security_.authorizer->Decide(
      image->clients().acls, {session_.principal(), session_.listener(), session_.address(), operation, type, name,
                              Groups(*image).principals()});
  if (verdict.allowed && name && name->size() <= metadata::kMaxNameBytes && !security_.authorizer->has_engine())
    last = {image->version(), operation, type, std::string(*name), std::string(verdict.group)};
  return verdict;
}

security::Verdict Access::Enforce(Permission permission, std::optional<std::string_view> name) const {
  constexpr size_t kAuditedGroupsMax = 8;
  if (!rule_.Has(permission)) return {};
  const security::Verdict verdict = Decide(permission, name);
  const bool describes =
      permission.operation == AclOperation::kDescribe || permission.operation == AclOperation::kDescribeConfigs;
  if (verdict.allowed && !verdict.group.empty() && !describes && allowing_groups_.size() < kAuditedGroupsMax &&
      std::ranges::count(allowing_groups_, verdict.group) == 0)
    allowing_groups_.emplace_back(verdict.group);
  return verdict;
}

int16_t Access::Deny(Permission permission, std::string_view name, std::string_view group) const {
  if (security_.audit != nullptr) {
    security::AuditEvent event{security::AuditEvent::Kind::kDenied,
                               session_.principal(),
                               session_.listener(),
                               session_.address(),
                               std::string(api_),
                               std::format("{} {} '{}'", security::NameOf(permission.operation),
                                           security::NameOf(permission.type), name.substr(0, metadata::kMaxNameBytes))};
    if (!group.empty()) event.groups.emplace_back(group);
    security_.audit->Record(std::move(event));
  }
  return protocol::ToInt16(DenialOf(permission.type));
}

int32_t Access::Operations(ResourceType type, std::string_view name) const {
  if (type == ResourceType::kCluster && !Allows(kDescribeCluster)) return 0;
  int32_t bits = 0;
  for (const AclOperation operation : OperationsOf(type)) {
    if (!enforced() || Decide({operation, type}, name).allowed) bits |= int32_t{1} << static_cast<int>(operation);
  }
  return bits;
}

void Access::NoteResult(int16_t code, size_t count) {
  for (; count > 0 && results_ < changes_.size(); --count) changes_[results_++].code = code;
}

void Access::NotePart(std::string_view what, std::string_view part, int16_t code) {
  constexpr size_t kLineBytes = 3500;  // leaves room for one more part in a field of the audit log
  constexpr size_t kLinesMax = 256;    // bounds the memory of a request that names millions of parts
  const auto line =
      std::find_if(changes_.rbegin(), changes_.rend(), [code](const Change& c) { return c.code == code; });
  if (line != changes_.rend() && line->what.size() < kLineBytes) {
    line->what.append(" ").append(part);
  } else if (line == changes_.rend() || changes_.size() < kLinesMax) {
    changes_.push_back({std::string(what.substr(0, kLineBytes / 2)).append(": ").append(part), code});
  } else if (!line->what.ends_with(" and more")) {
    line->what += " and more";
  }
}

void Access::Finish(std::span<const int16_t> errors) {
  if (session_.TakeNewFailure()) RecordFailedAuthentication();
  if (changes_.empty() || security_.audit == nullptr) return;
  for (size_t line = 0; auto& [what, code] : std::exchange(changes_, {})) {
    security_.audit->Record({security::AuditEvent::Kind::kChange, session_.principal(), session_.listener(),
                             session_.address(), std::string(api_), std::move(what),
                             code ? AuditResult({&*code, 1}) : AuditResult(errors),
                             series_.empty() ? "" : std::format("{} {}", line++, series_), allowing_groups_});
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
