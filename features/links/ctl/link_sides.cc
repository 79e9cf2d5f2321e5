// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_sides.h"

#include <format>

#include "features/links/ctl/link_cursor.h"
#include "features/links/ctl/link_status.h"
#include "kernel/base/regular_expression.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::ctl {

LinkSide::LinkSide(const Globals& options)
    : globals(options), reader(LinkCursor::Connect(options)), cluster(ReadAnyCluster(options)) {}

int32_t LinkSide::PartitionCount(const std::string& topic) const {
  return cluster.HasTopic(topic) ? static_cast<int32_t>(cluster.Topic(topic).partitions.size()) : 0;
}

KafkaCluster ReadAnyCluster(const Globals& globals) {
  constexpr int16_t kMetadataVersion = 9;
  return KafkaCluster(globals, kMetadataVersion);
}

Globals SourceOptions(const Globals& globals, const Json::Value& link, const LinkSelection& selection) {
  Globals source;
  source.bootstrap = link["source"].asString();
  source.timeout_s = globals.timeout_s;
  const std::string file = selection.source_config.empty() ? link["source_config"].asString() : selection.source_config;
  if (!file.empty()) source.client = client::ReadClientConfig(file);
  // Another administrator can change the link's address, but not the one in the caller's own file.
  if (!selection.source_config.empty() && !source.client.bootstrap_servers.empty())
    source.bootstrap = source.client.bootstrap_servers;
  std::string found;
  WaitUntil({true, globals.timeout_s}, [&] {
    found = ReadAnyCluster(source).metadata().cluster_id.value_or("");
    return true;
  });
  if (link["source_cluster"] != found)
    throw Failure(kFailed, std::format("the cluster at {} is {}, but the link's source is {}", source.bootstrap, found,
                                       link["source_cluster"].asString()));
  return source;
}

bool MatchesLinkPattern(const Json::Value& pattern, const std::string& name) {
  const auto compiled = CompileExpression(pattern.asString());
  if (!compiled.ok())
    throw Failure(kFailed, std::format("pattern '{}': {}", pattern.asString(), compiled.error().message));
  return pattern != "" && MatchesAll(*compiled, name);
}

std::set<std::string> SelectedTopics(const Json::Value& link, const KafkaCluster& source,
                                     const LinkSelection& selection) {
  std::set<std::string> all;
  for (const Json::Value& topic : link["topics"]) all.insert(topic["name"].asString());
  for (const auto& topic : source.metadata().topics) {
    const std::string name = topic.name.value_or("");
    if (topic.is_internal || metadata::IsInternalTopic(name) || ListsName(link["deleted_topics"], name)) continue;
    if (MatchesLinkPattern(R"(.*\.left-behind(-\d+)?)", name)) continue;  // no link copies what a failback has kept
    if (MatchesLinkPattern(link["patterns"]["topics"], name) && !MatchesLinkPattern(link["patterns"]["exclude"], name))
      all.insert(name);
  }
  for (const std::string& name : selection.topics) {
    if (!all.contains(name)) throw Failure(kNotFound, "the link has no topic '" + name + "'");
  }
  return selection.topics.empty() ? all : std::set(selection.topics.begin(), selection.topics.end());
}

}  // namespace chronik::ctl
