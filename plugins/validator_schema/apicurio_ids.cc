// SPDX-License-Identifier: Apache-2.0
#include "apicurio_ids.h"

#include <format>

namespace chronik_validator_schema {
namespace {

// Its errors have the name of an exception, which those of a proxy lack.
bool SaysNotFound(const Response& response) {
  return response.status == kHttpNotFound && Member(response.body, "name").is_string();
}

std::optional<int64_t> FindInArtifact(RegistryConnection& connection, const std::string& api, const std::string& group,
                                      const std::string& artifact, int64_t global_id) {
  constexpr size_t kPageSize = 500;
  constexpr size_t kVersionsMax = 100'000;
  const std::string versions = std::format("{}/groups/{}/artifacts/{}/versions?limit={}", api,
                                           sdk::PercentEncode(group), sdk::PercentEncode(artifact), kPageSize);
  for (size_t offset = 0; offset < kVersionsMax; offset += kPageSize) {
    Response response = connection.Get(std::format("{}&offset={}", versions, offset));
    if (SaysNotFound(response)) break;
    const Json page = response.Take();
    RequireForm(Member(page, "versions").is_array());
    const json::array& rows = Member(page, "versions").get_array();
    for (const Json& row : rows) {
      if (Member(row, "globalId") == global_id) return CountOf(Member(row, "contentId"), "contentId");
    }
    if (rows.size() < kPageSize) break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<int64_t> ContentIdOf(RegistryConnection& connection, const std::string& url, int64_t global_id,
                                   const Subject& subject) {
  if (global_id <= 0) return std::nullopt;
  const std::string api = url.substr(0, url.find(kApicurioPath)) + "/apis/registry/v2";
  const std::string id = std::to_string(global_id);
  const Json found = connection.Get(api + "/search/artifacts?globalId=" + id).Take();
  RequireForm(Member(found, "artifacts").is_array());
  if (const json::array& artifacts = Member(found, "artifacts").get_array(); !artifacts.empty()) {
    const Json& group = Member(artifacts.front(), "groupId");
    return FindInArtifact(connection, api, group.is_null() ? "default" : StringOf(group, "groupId"),
                          StringMember(artifacts.front(), "id"), global_id);
  }
  // The search of Apicurio 2.3 sees only the latest version of each artifact.
  if (!subject.is_prefix()) return FindInArtifact(connection, api, "default", subject.name, global_id);
  Response references = connection.Get(api + "/ids/globalIds/" + id + "/references");
  if (SaysNotFound(references)) return std::nullopt;
  references.Take();
  throw BadSchema("the registry does not tell its artifact; name the subject in validator.argument");
}

}  // namespace chronik_validator_schema
