// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/link_claims.h"

#include <algorithm>
#include <array>
#include <format>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/base/regular_expression.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::metadata {
namespace {

constexpr auto kClusterConfigPrefixes =
    std::to_array<std::string_view>({"deletion.", "follower.", "home.", "leader.", "local.", "max.decompressed.",
                                     "min.insync.", "remote.", "storage.", "validator"});

std::vector<Link> ClaimingLinks(const MetadataImage& image) {
  std::vector<Link> links;
  image.clients().links.ForEach([&](const std::string& name, const ConfigMap& values) {
    if (Link link = LinkOf(name, values); link.state != LinkState::kEnded) links.push_back(std::move(link));
  });
  return links;
}

bool PatternSelects(const std::string& pattern, const std::string& topic) {
  const auto compiled = CompileExpression(pattern);
  return !pattern.empty() && compiled.ok() && MatchesAll(*compiled, topic);
}

Status ClaimName(ImageEditor& editor, const std::string& link, const std::string& topic, Owner owner) {
  ClientState state = editor.image().clients();
  CHRONIK_RETURN_IF_ERROR(state.Apply(ChangeClaims{link, {{topic, owner}}}));
  editor.SetClients(std::move(state));
  return {};
}

Status CheckAclRemoval(const MetadataImage& image, const Link& link, const std::vector<Acl>& removed) {
  if (!link.acls || removed.empty()) return {};
  const std::set<std::string> moved = MovedTopics(image, link.name);
  for (const Acl& acl : removed) {
    if (!ClaimsOf(image, link.name).acls.contains(acl) || CoversAny(acl, moved)) continue;
    return Error{
        ErrorCode::kPolicyViolation,
        std::format(
            "link '{}' copies the ACL of {} on '{}'; delete it at the source first, or update the link with --no-acls",
            link.name, acl.principal, acl.resource.name)};
  }
  return {};
}

}  // namespace

const ClientState::Claims& ClaimsOf(const MetadataImage& image, const std::string& link) {
  static const ClientState::Claims kNone;
  const ClientState::Claims* const claims = image.clients().claims.Find(link);
  return claims != nullptr ? *claims : kNone;
}

Owner OwnerOfName(const MetadataImage& image, const std::string& link, const std::string& topic) {
  const auto& owners = ClaimsOf(image, link).topics;
  return owners.contains(topic) ? owners.at(topic) : Owner::kNone;
}

bool IsNameClaimed(const MetadataImage& image, const std::string& topic) {
  return std::ranges::any_of(ClaimingLinks(image), [&](const Link& link) {
    const Owner owner = OwnerOfName(image, link.name, topic);
    if (owner != Owner::kNone) return owner == Owner::kLink;
    return PatternSelects(link.topics, topic) && !PatternSelects(link.exclude, topic);
  });
}

std::set<std::string> MovedTopics(const MetadataImage& image, const std::string& link) {
  std::set<std::string> moved;
  for (const auto& [name, owner] : ClaimsOf(image, link).topics) {
    if (owner == Owner::kCluster) moved.insert(name);
  }
  image.ForEachTopic([&](const TopicPtr& topic) {
    if (const TopicLink own = TopicLinkOf(topic->configs); own.link == link && !IsCopied(own.phase))
      moved.insert(topic->name);
  });
  return moved;
}

bool CoversAny(const Acl& acl, const std::set<std::string>& topics) {
  const AclResource& resource = acl.resource;
  if (resource.type != ResourceType::kTopic || topics.empty()) return false;
  if (resource.pattern == PatternType::kLiteral) return resource.name == kWildcard || topics.contains(resource.name);
  const auto next = topics.lower_bound(resource.name);
  return next != topics.end() && next->starts_with(resource.name);
}

bool IsClusterConfig(std::string_view name) {
  return std::ranges::any_of(kClusterConfigPrefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

Status CheckNameUnclaimed(const MetadataImage& image, const CreateTopic& command) {
  const std::string creator = TopicLinkOf(command.configs).link;
  const Owner own = OwnerOfName(image, creator, command.name);
  if (own == Owner::kCluster)
    return Error{ErrorCode::kPolicyViolation, "topic '" + command.name + "' has been promoted"};
  for (const Link& link : ClaimingLinks(image)) {
    if (own == Owner::kLink || OwnerOfName(image, link.name, command.name) != Owner::kLink) continue;
    return Error{ErrorCode::kPolicyViolation,
                 std::format("link '{}' is about to copy topic '{}'; to free the name, update the link with --exclude",
                             link.name, command.name)};
  }
  return {};
}

Status CheckAclsUnclaimed(const MetadataImage& image, const ChangeClients& command) {
  for (const ClientCommand& part : command.commands) {
    const auto* const change = std::get_if<ChangeAcls>(&part);
    if (change == nullptr) continue;
    for (const Link& link : ClaimingLinks(image)) CHRONIK_RETURN_IF_ERROR(CheckAclRemoval(image, link, change->remove));
  }
  return {};
}

Status CheckConfigsUnclaimed(const Topic& topic, const ConfigMap& after) {
  const TopicLink link = TopicLinkOf(topic.configs);
  const bool left_behind = topic.configs.contains(kLeftBehindConfig);
  if (!left_behind && (!IsReadOnly(link.phase) || link.restores())) return {};
  ConfigMap changed;
  std::ranges::set_symmetric_difference(topic.configs, after, std::inserter(changed, changed.end()));
  std::erase_if(changed, [](const auto& config) { return IsClusterConfig(config.first); });
  if (changed.empty()) return {};
  const std::string subject = std::format("{} of topic '{}'", changed.begin()->first, topic.name);
  return Error{ErrorCode::kPolicyViolation,
               left_behind ? subject + " is fixed, because a failback has left the topic behind"
                           : std::format("link '{}' copies {}; set it at the source, or after the promotion", link.link,
                                         subject)};
}

void ClaimDeletedName(ImageEditor& editor, const Topic& topic) {
  const TopicLink link = TopicLinkOf(topic.configs);
  if (editor.image().cluster_version() < kLinkOwnersVersion ||
      editor.image().clients().links.Find(link.link) == nullptr)
    return;
  const Status claimed =
      ClaimName(editor, link.link, topic.name, IsCopied(link.phase) ? Owner::kLink : Owner::kCluster);
  CHRONIK_CHECK(claimed.ok());
}

bool ReplacesTopic(const MetadataImage& image, const std::string& name, const ConfigMap& configs) {
  if (!configs.contains(kSeedNameConfig) || !configs.contains(kSeedConfig)) return false;
  const TopicPtr old = image.FindTopic(name);
  return old && old->id.ToString() == configs.at(kSeedConfig);
}

TopicPtr PredecessorOf(const MetadataImage& image, const Topic& topic) {
  const auto name = topic.configs.find(kSeedNameConfig);
  return name != topic.configs.end() && ReplacesTopic(image, name->second, topic.configs)
             ? image.FindTopic(name->second)
             : nullptr;
}

Result<CreateTopic> LeaveBehind(ImageEditor& editor, CreateTopic command) {
  const std::string name = command.configs.at(kSeedNameConfig);
  const std::string link = TopicLinkOf(command.configs).link;
  Topic topic = *editor.image().FindTopic(command.name);
  const LinkPhase phase = TopicLinkOf(topic.configs).phase;
  if (IsReadOnly(phase) || topic.configs.contains(kLeftBehindConfig) || IsInternalTopic(topic.name))
    return Error{ErrorCode::kPolicyViolation, "topic '" + topic.name + "' is read-only"};
  CHRONIK_RETURN_IF_ERROR(ValidateTopicName(name));
  if (editor.collides(TopicCollisionKey(name)))
    return Error{ErrorCode::kTopicExists, "topic '" + name + "' already exists"};
  ClaimDeletedName(editor, topic);
  // `link check` tries the command before the link exists.
  if (editor.image().clients().links.Find(link) != nullptr)
    CHRONIK_RETURN_IF_ERROR(ClaimName(editor, link, topic.name, Owner::kLink));
  topic.name = name;
  // The phase stays, because the log of a promoted topic has a seal.
  std::erase_if(topic.configs, [](const auto& config) { return IsLinkConfig(config.first); });
  if (phase != LinkPhase::kNone) topic.configs.merge(ConfigsOf({"", "", phase}));
  for (const auto& [key, value] : ConfigsOfCuts(CutsOf(command.configs)))
    topic.configs.insert(command.configs.extract(key));
  topic.configs[kLeftBehindConfig] = link;
  editor.PutTopic(std::make_shared<const Topic>(std::move(topic)));
  return command;
}

}  // namespace chronik::metadata
