// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/operations.h"

#include <format>

#include "features/links/pure/planner.h"
#include "kernel/base/regular_expression.h"
#include "kernel/metadata/client_wire.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::link {
namespace {

using Commands = std::vector<metadata::Command>;

metadata::Command ToState(const metadata::Link& link, metadata::LinkState state) {
  return metadata::ChangeClients{{metadata::SetLinkState(link.name, state)}};
}

Error NotNow(const metadata::Link& link, const std::string& why) {
  return {ErrorCode::kPolicyViolation, std::format("link '{}' {}", link.name, why)};
}

Result<Commands> PlanPromotion(const metadata::Link& link, const Operation& operation,
                               const metadata::MetadataImage& image) {
  using enum metadata::LinkState;
  const bool at_once = operation.accept_loss || link.state == kEnded;
  if (link.state == kPaused && !at_once)
    return NotNow(link, "is paused; resume it, or say accept_loss (--accept-loss)");
  if (operation.topics.empty()) return Commands{ToState(link, at_once ? kEnded : kPromoting)};
  Commands commands;
  for (const std::string& name : operation.topics) {
    const metadata::TopicPtr topic = image.FindTopic(name);
    if (!topic || metadata::TopicLinkOf(topic->configs).link != link.name)
      return Error{ErrorCode::kUnknownTopic, std::format("link '{}' has no topic '{}'", link.name, name)};
    commands.emplace_back(
        metadata::SetLinkPhase(topic->id, at_once ? metadata::LinkPhase::kSealing : metadata::LinkPhase::kDraining));
  }
  return commands;
}

// The parts of a resumption that hand topic names back to the link, and release the records that it keeps.
Status PlanReturns(const metadata::Link& link, const Operation& operation, const metadata::MetadataImage& image,
                   Commands& commands) {
  if (operation.topics.empty() && !operation.accept_loss) return {};
  metadata::ChangeClaims claims{link.name};
  for (const std::string& name : operation.topics) {
    if (image.FindTopic(name)) return NotNow(link, "copies topic '" + name + "' anew only once it is deleted here");
    if (OwnerOfName(image, link.name, name) == metadata::Owner::kNone)
      return Error{ErrorCode::kUnknownTopic, std::format("link '{}' had no topic '{}'", link.name, name)};
    claims.topics[name] = metadata::Owner::kLink;
  }
  metadata::Link released = link;
  released.releases += operation.accept_loss ? 1 : 0;
  commands.emplace_back(metadata::ChangeClients{{claims, metadata::UpdateLink(link, released)}});
  return {};
}

}  // namespace

Status CheckLinkSettings(const metadata::Link& link) {
  const auto invalid = [](std::string why) { return Error{ErrorCode::kInvalidArgument, std::move(why)}; };
  if (!metadata::ValidateTopicName(link.name).ok())
    return invalid("'" + link.name + "' cannot name a link: use letters, digits, '.', '_' and '-'");
  // The value is not repeated, because it may have a password in it.
  if (!MatchesAll(*CompileExpression(R"(([\w.-]+|\[[\w:.]+\]):\d+(,([\w.-]+|\[[\w:.]+\]):\d+)*)"), link.source))
    return invalid("the source must be HOST:PORT, or several with commas between them");
  if (!link.credentials_file.empty() && !link.credentials_file.starts_with('/'))
    return invalid("the source's config must be the absolute path of a file");
  if (link.topics.empty()) return invalid("a link needs a pattern for its topics");
  for (const std::string& pattern : {link.topics, link.exclude, link.groups}) {
    if (const auto compiled = CompileExpression(pattern); !compiled.ok())
      return invalid(std::format("pattern '{}': {}", pattern, compiled.error().message));
  }
  return metadata::CheckStorable(metadata::CreateLink(link));
}

Status CheckNewLink(const metadata::Link& link, const metadata::MetadataImage& image) {
  CHRONIK_RETURN_IF_ERROR(CheckLinkSettings(link));
  if (image.clients().links.size() >= kLinksMax)
    return NotNow(link, std::format("is one too many: a cluster has at most {}", kLinksMax));
  return metadata::CheckLinkChange(image.clients().links.Find(link.name), metadata::CreateLink(link));
}

Result<metadata::Link> LinkToUpdate(const std::string& name, const metadata::MetadataImage& image) {
  const metadata::ConfigMap* const values = image.clients().links.Find(name);
  if (values == nullptr) return Error{ErrorCode::kNotFound, "there is no link '" + name + "'"};
  metadata::Link link = metadata::LinkOf(name, *values);
  if (link.marks_since < 0) return Error{ErrorCode::kOverloaded, "link '" + name + "' is being upgraded; try again"};
  return link;
}

Result<Commands> PlanOperation(const Operation& operation, const metadata::MetadataImage& image) {
  using enum Operation::Kind;
  const metadata::ConfigMap* const values = image.clients().links.Find(operation.link);
  if (values == nullptr) return Error{ErrorCode::kNotFound, "there is no link '" + operation.link + "'"};
  const metadata::Link link = metadata::LinkOf(operation.link, *values);
  if (operation.kind == kPromote) return PlanPromotion(link, operation, image);

  Commands commands{
      ToState(link, operation.kind == kPause ? metadata::LinkState::kPaused : metadata::LinkState::kActive)};
  CHRONIK_RETURN_IF_ERROR(PlanReturns(link, operation, image, commands));
  if (operation.bytes_per_second)
    commands.emplace_back(metadata::ChangeClients{{metadata::SetLinkRate(link.name, *operation.bytes_per_second)}});
  for (const metadata::TopicPtr& topic : TopicsOf(image, link.name)) {
    const metadata::LinkPhase phase = metadata::TopicLinkOf(topic->configs).phase;
    if (operation.kind == kDelete && IsReadOnly(phase))
      return NotNow(link, "still has topic '" + topic->name + "'; promote the link, or pause it and delete its topics");
    if (phase == metadata::LinkPhase::kDraining)
      commands.emplace_back(metadata::SetLinkPhase(topic->id, metadata::LinkPhase::kCopying));
  }
  return operation.kind == kDelete ? Commands{metadata::ChangeClients{{metadata::DeleteLink(link.name)}}} : commands;
}

}  // namespace chronik::link
