// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/owner_store.h"

#include <algorithm>
#include <span>

#include "kernel/metadata/owners.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/configs.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {
namespace {

constexpr int kHttpOk = 200;
constexpr int kHttpForbidden = 403;

OwnersByKey ReadThroughKafka(const Globals& globals, std::string_view kind) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({metadata::kOwnerResource, std::string(kind), std::nullopt});
  const auto result = Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0);
  CheckKafka(result.error_code, "the owners", result.error_message);
  OwnersByKey owners;
  for (const auto& config : result.configs) owners[config.name] = config.value.value_or("");
  return owners;
}

OwnersByKey ReadThroughAdmin(const Globals& globals, std::string_view kind) {
  const Json::Value listed = GetAdmin(globals, "/v1/owners");
  OwnersByKey owners;
  for (const Json::Value& row : listed["owners"]) {
    if (row["key"].asString().starts_with(kind)) owners[row["key"].asString()] = row["owner"].asString();
  }
  return owners;
}

void WriteThroughKafka(const Globals& globals, std::span<const std::string> keys, const std::string& owner,
                       std::vector<std::string>& refused) {
  using enum protocol::KafkaError;
  constexpr int8_t kSet = 0;
  protocol::IncrementalAlterConfigsRequest request;
  for (const std::string& key : keys)
    request.resources.push_back({metadata::kOwnerResource, key, {{metadata::kOwnerConfig, kSet, owner}}});
  for (const auto& result : Ask<protocol::IncrementalAlterConfigsResponse>(globals, request).responses) {
    const auto error = static_cast<protocol::KafkaError>(result.error_code);
    if (error == kTopicAuthorizationFailed || error == kGroupAuthorizationFailed ||
        error == kClusterAuthorizationFailed) {
      refused.push_back(result.resource_name);
    } else {
      CheckKafka(result.error_code, "the owner of " + result.resource_name, result.error_message);
    }
  }
}

void WriteThroughAdmin(const Globals& globals, std::span<const std::string> keys, const std::string& owner,
                       std::vector<std::string>& refused) {
  Json::Value body;
  body["owner"] = owner;
  for (const std::string& key : keys) body["keys"].append(key);
  const AdminAnswer answer = AskAdmin(globals, "POST", "/v1/owners/set", body.toStyledString());
  if (answer.status == kHttpForbidden) {
    refused.insert(refused.end(), keys.begin(), keys.end());
  } else if (answer.status != kHttpOk) {
    ThrowRefused(answer);
  }
}

}  // namespace

OwnersByKey ReadOwners(const Globals& globals, std::string_view kind) {
  return metadata::IsOwnerOfAccess(kind) ? ReadThroughAdmin(globals, kind) : ReadThroughKafka(globals, kind);
}

std::vector<std::string> WriteOwners(const Globals& globals, const std::vector<std::string>& keys,
                                     const std::string& owner) {
  constexpr size_t kKeysPerAdminRequest = 25;  // keeps the longest keys below the limit on a body
  std::vector<std::string> refused;
  for (const bool by_admin : {false, true}) {
    std::vector<std::string> chosen = keys;
    std::erase_if(chosen, [by_admin](const std::string& key) { return metadata::IsOwnerOfAccess(key) != by_admin; });
    const size_t batch = by_admin ? kKeysPerAdminRequest : kResourcesPerRequest;
    const auto write = by_admin ? &WriteThroughAdmin : &WriteThroughKafka;
    for (size_t at = 0; at < chosen.size(); at += batch)
      write(globals, std::span(chosen).subspan(at, std::min(batch, chosen.size() - at)), owner, refused);
  }
  return refused;
}

}  // namespace chronik::ctl
