// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/describe.h"

#include <chronik/sdk/guard.h>
#include <format>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "plugins/link_kafka/group_reader.h"
#include "plugins/link_kafka/remarks.h"
#include "plugins/link_kafka/source_check.h"
#include "sdk/kafka/messages.h"

namespace chronik::link_kafka {
namespace {

using sdk::ToStr;

using ConfigsResult = protocol::DescribeConfigsResponse::DescribeConfigsResult;

// Calls `take` for each of the topics whose configs can be read. Without `keys`, it reads all configs.
void ReadConfigs(SourceCluster& source, const std::set<std::string>& topics,
                 const std::optional<std::vector<std::string>>& keys, const chr_link_listener& to,
                 const std::function<void(const ConfigsResult&)>& take) {
  constexpr int8_t kTopicResource = 2;
  constexpr size_t kTopicsPerRequest = 100;
  std::vector<protocol::DescribeConfigsRequest> requests;
  for (const std::string& name : topics) {
    if (requests.empty() || requests.back().resources.size() == kTopicsPerRequest) requests.emplace_back();
    requests.back().resources.push_back({kTopicResource, name, keys});
  }
  source.Pipeline<protocol::DescribeConfigsResponse>(
      source.contact(), requests, kDescribeConfigs, [&](const auto&, const auto& response) {
        for (const ConfigsResult& result : response.results) {
          if (topics.contains(result.resource_name) &&
              Readable(to, result.error_code, "the configs of topic '" + result.resource_name + "'", Severity::kNote))
            take(result);
        }
      });
}

void TellConfigs(const ConfigsResult& result, std::string_view prefix, const chr_link_listener& to) {
  constexpr int8_t kDefaultConfig = 5;
  for (const auto& config : result.configs) {
    if (config.value && !config.is_sensitive && config.name.starts_with(prefix))
      to.config(to.ctx, ToStr(result.resource_name), ToStr(config.name), ToStr(*config.value),
                config.config_source == kDefaultConfig ? 1 : 0);
  }
}

// Hosted services leave out configs. Without these, a default of the target may delete records after the promotion.
void NoteHiddenRetention(const ConfigsResult& result, const chr_link_listener& to) {
  std::set<std::string> hidden{"cleanup.policy", "retention.bytes", "retention.ms"};
  for (const auto& config : result.configs) {
    if (config.value && !config.is_sensitive) hidden.erase(config.name);
  }
  std::string list;
  for (const std::string& name : hidden) list += (list.empty() ? "" : ", ") + name;
  if (!list.empty())
    Remark(to,
           std::format("topic '{}': the source hides {}, so this cluster's defaults apply", result.resource_name, list),
           Severity::kNote);
}

// A topic whose origin cannot be read gets no configs, or the host would conclude that it has no origin.
void TellAllConfigs(SourceCluster& source, std::set<std::string> topics, bool with_origins,
                    const chr_link_listener& to) {
  std::map<std::string, ConfigsResult> origins;
  if (with_origins) {
    ReadConfigs(source, topics, std::vector<std::string>{"link.origin"}, to,
                [&](const ConfigsResult& result) { origins[result.resource_name] = result; });
    std::erase_if(topics, [&](const std::string& name) { return !origins.contains(name); });
  }
  ReadConfigs(source, topics, std::nullopt, to, [&](const ConfigsResult& result) {
    TellConfigs(result, "", to);
    if (!result.configs.empty()) NoteHiddenRetention(result, to);
    if (with_origins) TellConfigs(origins.at(result.resource_name), "link.", to);
  });
}

// Returns the topics that the link copies.
std::set<std::string> TellTopics(const Topology& topology, const chr_link_listener& to) {
  std::set<std::string> chosen;
  for (const auto& [name, topic] : topology.topics) {
    if (topic.internal ||
        to.topic(to.ctx, ToStr(name), ToStr(topic.id.ToString()), static_cast<int32_t>(topic.leaders.size())) == 0 ||
        !Readable(to, topic.error, "topic '" + name + "'", Severity::kNote))
      continue;
    if (topic.id.IsZero())
      Remark(to, "topic '" + name + "' has no id, so its replacement may go unnoticed", Severity::kNote);
    chosen.insert(name);
  }
  return chosen;
}

void TellAcls(SourceCluster& source, const chr_link_listener& to) {
  constexpr int8_t kAny = 1;
  const auto response = source.Call<protocol::DescribeAclsResponse>(
      source.contact(), protocol::DescribeAclsRequest{kAny, {}, kAny, {}, {}, kAny, kAny}, kDescribeAcls);
  if (!Readable(to, response.error_code, "its ACLs")) return;
  for (const auto& resource : response.resources) {
    for (const auto& one : resource.acls) {
      const chr_link_acl acl{ToStr(one.principal),   ToStr(one.host),       ToStr(resource.resource_name),
                             resource.resource_type, resource.pattern_type, one.operation,
                             one.permission_type};
      to.acl(to.ctx, &acl);
    }
  }
}

}  // namespace

void DescribeSource(SourceCluster& source, uint32_t parts, const chr_link_listener& listener) {
  source.Refresh(std::nullopt);
  listener.cluster(listener.ctx, ToStr(source.topology().cluster_id));
  const std::set<std::string> topics = TellTopics(source.topology(), listener);
  TellAllConfigs(source, topics, (parts & CHR_LINK_ORIGINS) != 0, listener);
  if ((parts & (CHR_LINK_GROUPS | CHR_LINK_SHARE_GROUPS)) != 0) GroupReader(source, topics, listener).Read(parts);
  if ((parts & CHR_LINK_ACLS) != 0) TellAcls(source, listener);
  if ((parts & CHR_LINK_CHECK) != 0) SourceCheck(source, topics, listener).Run(parts);
}

}  // namespace chronik::link_kafka
