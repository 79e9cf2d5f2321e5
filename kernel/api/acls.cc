// SPDX-License-Identifier: Apache-2.0
// DescribeAcls (key 29), CreateAcls (key 30) and DeleteAcls (key 31).
#include <format>
#include <map>
#include <span>
#include <utility>

#include "kernel/api/client_change.h"
#include "kernel/api/table.h"
#include "kernel/base/log.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/long_names.h"
#include "kernel/protocol/generated/create_acls.h"
#include "kernel/protocol/generated/delete_acls.h"
#include "kernel/protocol/generated/describe_acls.h"
#include "kernel/security/acl_filter.h"
#include "kernel/security/acl_names.h"

namespace chronik::api {
namespace {

using metadata::AclPermission;
using metadata::PatternType;

constexpr size_t kMaxAclsPerRequest = 10000;    // as in Kafka
constexpr size_t kMaxFiltersPerRequest = 1000;  // each may scan all ACLs

Error TooManyAcls(size_t limit, const char* what) {
  return {ErrorCode::kPolicyViolation, std::format("one request can have at most {} {}", limit, what)};
}

// Returns false after it has given the reason to each entry.
template <class Entries>
bool MayUseAcls(const Call& call, Permission permission, Entries&& entries) {
  const int16_t code = call.access.enforced() ? call.access.Check(permission)
                                              : protocol::ToInt16(protocol::KafkaError::kSecurityDisabled);
  if (code == 0) return true;
  for (auto& entry : entries) {
    entry.error_code = code;
    entry.error_message = call.access.enforced() ? kDeniedMessage : "security.authorization is off";
  }
  return false;
}

template <class WireFilter>
security::AclFilter FilterOf(const WireFilter& wire) {
  return {static_cast<ResourceType>(wire.resource_type_filter),
          static_cast<PatternType>(wire.pattern_type_filter),
          wire.resource_name_filter,
          wire.principal_filter,
          wire.host_filter,
          static_cast<AclOperation>(wire.operation),
          static_cast<AclPermission>(wire.permission_type)};
}

template <class Enum>
int8_t NumberOf(Enum value) {
  return static_cast<int8_t>(value);
}

metadata::ChangeAcls PlanDeletion(const Call& call, const protocol::DeleteAclsRequest& request,
                                  protocol::DeleteAclsResponse& response) {
  const metadata::ImagePtr image = call.broker.cluster.image();
  metadata::ChangeAcls change;
  for (size_t i = 0; i < request.filters.size(); ++i) {
    auto& result = response.filter_results[i];
    const security::AclFilter filter = FilterOf(request.filters[i]);
    Status valid = security::CheckFilter(filter);
    const auto found = valid.ok() ? security::FindAcls(image->clients().acls, filter) : std::vector<metadata::Acl>();
    if (change.remove.size() + found.size() > kMaxAclsPerRequest) valid = TooManyAcls(kMaxAclsPerRequest, "ACLs");
    if (!valid.ok()) {
      SetError(result, valid.error());
      continue;
    }
    for (const auto& [principal, resource, grant] : found) {
      result.matching_acls.push_back({0, std::nullopt, NumberOf(resource.type), resource.name,
                                      NumberOf(resource.pattern), principal, grant.host, NumberOf(grant.operation),
                                      NumberOf(grant.permission)});
    }
    change.remove.insert(change.remove.end(), found.begin(), found.end());
  }
  return change;
}

}  // namespace

void HandleDescribeAcls(CallPtr call) {
  protocol::DescribeAclsRequest request;
  if (!call->Decode(&request)) return;
  protocol::DescribeAclsResponse response;
  if (!MayUseAcls(*call, kDescribeCluster, std::span(&response, 1))) return call->Reply(response);
  const security::AclFilter filter = FilterOf(request);
  if (const Status valid = security::CheckFilter(filter); !valid.ok()) {
    SetError(response, valid.error());
    return call->Reply(response);
  }
  std::map<metadata::AclResource, std::vector<protocol::DescribeAclsResponse::AclDescription>> by_resource;
  for (const auto& [principal, resource, grant] :
       security::FindAcls(call->broker.cluster.image()->clients().acls, filter))
    by_resource[resource].push_back({principal, grant.host, NumberOf(grant.operation), NumberOf(grant.permission)});
  for (auto& [resource, acls] : by_resource)
    response.resources.push_back({NumberOf(resource.type), resource.name, NumberOf(resource.pattern), std::move(acls)});
  call->Reply(response);
}

void HandleCreateAcls(CallPtr call) {
  protocol::CreateAclsRequest request;
  if (!call->Decode(&request)) return;
  protocol::CreateAclsResponse response;
  response.results.resize(request.creations.size());
  if (!MayUseAcls(*call, kAlterCluster, response.results)) return call->Reply(response);
  if (request.creations.size() > kMaxAclsPerRequest) {
    FailRemaining(response.results, TooManyAcls(kMaxAclsPerRequest, "ACLs"));
    return call->Reply(response);
  }
  metadata::ChangeAcls change;
  bool warned = false;
  for (size_t i = 0; i < request.creations.size(); ++i) {
    const auto& wire = request.creations[i];
    metadata::Acl acl{
        wire.principal,
        {static_cast<ResourceType>(wire.resource_type), static_cast<PatternType>(wire.resource_pattern_type),
         wire.resource_name},
        {wire.host, static_cast<AclOperation>(wire.operation), static_cast<AclPermission>(wire.permission_type)}};
    Status valid = security::CheckAcl(acl);
    if (valid.ok()) valid = metadata::CheckLongNames(metadata::ChangeAcls{{acl}, {}});
    if (!valid.ok()) {
      SetError(response.results[i], valid.error());
      continue;
    }
    const std::string warning = security::WarningOf(acl, call->broker.cluster.settings().clients_have_groups);
    if (!warning.empty() && !std::exchange(warned, true)) CHRONIK_LOG(kWarn) << "a new ACL: " << Printable(warning);
    call->access.NoteChange(security::Describe(acl));
    change.add.push_back(std::move(acl));
  }
  if (change.add.empty()) return call->Reply(response);
  CommitAndReply(std::move(call), {std::move(change)}, std::move(response), &protocol::CreateAclsResponse::results);
}

void HandleDeleteAcls(CallPtr call) {
  protocol::DeleteAclsRequest request;
  if (!call->Decode(&request)) return;
  protocol::DeleteAclsResponse response;
  response.filter_results.resize(request.filters.size());
  if (!MayUseAcls(*call, kAlterCluster, response.filter_results)) return call->Reply(response);
  AfterCatchUp(std::move(call), [request = std::move(request), response = std::move(response)](
                                    CallPtr asked, const Status& caught_up) mutable {
    const bool too_many = request.filters.size() > kMaxFiltersPerRequest;
    FailRemaining(response.filter_results, too_many ? TooManyAcls(kMaxFiltersPerRequest, "filters") : caught_up);
    if (too_many || !caught_up.ok()) return asked->Reply(response);
    metadata::ChangeAcls change = PlanDeletion(*asked, request, response);
    if (change.remove.empty()) return asked->Reply(response);
    for (const metadata::Acl& acl : change.remove) asked->access.NoteChange(security::Describe(acl));
    CommitAndReply(std::move(asked), {std::move(change)}, std::move(response),
                   &protocol::DeleteAclsResponse::filter_results);
  });
}

}  // namespace chronik::api
