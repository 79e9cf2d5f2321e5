// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/link.h"

#include <array>
#include <string_view>
#include <utility>

#include "kernel/metadata/config_value.h"

namespace chronik::metadata {
namespace {

// All these names are stored.
constexpr std::array<const char*, 4> kLinkStates = {"active", "paused", "promoting", "ended"};
constexpr std::array<const char*, 5> kLinkPhases = {"", "copying", "draining", "sealing", "promoted"};
constexpr const char* kLinkNameConfig = "link.name";
constexpr const char* kLinkSourceConfig = "link.source.id";
constexpr const char* kLinkPhaseConfig = "link.phase";
constexpr auto kLinkTexts = std::to_array<std::pair<const char*, std::string Link::*>>({
    {"source", &Link::source},
    {"source.cluster", &Link::source_cluster},
    {"credentials.file", &Link::credentials_file},
    {"topics", &Link::topics},
    {"exclude", &Link::exclude},
    {"groups", &Link::groups},
});

std::string TextAt(const ConfigMap& values, const char* name) {
  const auto found = values.find(name);
  return found != values.end() ? found->second : "";
}

template <class Enum>
Enum EnumNamed(const auto& names, std::string_view name, Enum otherwise) {
  const auto* const found = std::find(names.begin(), names.end(), name);
  return found != names.end() ? static_cast<Enum>(found - names.begin()) : otherwise;
}

}  // namespace

const char* NameOf(LinkState state) { return kLinkStates.at(static_cast<size_t>(state)); }
const char* NameOf(LinkPhase phase) { return kLinkPhases.at(static_cast<size_t>(phase)); }

Link LinkOf(const std::string& name, const ConfigMap& values) {
  Link link{.name = name,
            .acls = TextAt(values, "acls") == "true",
            .bytes_per_second = ParseConfigInteger(TextAt(values, "rate")).value_or(0),
            .state = EnumNamed(kLinkStates, TextAt(values, "state"), LinkState::kPaused)};
  for (const auto& [key, member] : kLinkTexts) link.*member = TextAt(values, key);
  return link;
}

ChangeLink CreateLink(const Link& link) {
  ChangeLink change = SetLinkRate(link.name, link.bytes_per_second);
  change.values["state"] = NameOf(link.state);
  change.values["acls"] = link.acls ? "true" : "false";
  for (const auto& [key, member] : kLinkTexts) change.values[key] = link.*member;
  return change;
}

ChangeLink DeleteLink(const std::string& name) {
  ChangeLink change = CreateLink({name});
  for (auto& [key, value] : change.values) value.reset();
  return change;
}

ChangeLink SetLinkState(const std::string& name, LinkState state) { return {name, {{"state", NameOf(state)}}}; }

ChangeLink SetLinkRate(const std::string& name, int64_t bytes_per_second) {
  return {name, {{"rate", std::to_string(bytes_per_second)}}};
}

Status CheckLinkChange(const ConfigMap* before, const ChangeLink& change) {
  const auto sets = [&](const char* key) { return change.values.contains(key) && change.values.at(key); };
  if (before == nullptr)
    return sets("source") ? Status() : Error{ErrorCode::kNotFound, "there is no link '" + change.name + "'"};
  if (sets("source")) return Error{ErrorCode::kPolicyViolation, "link '" + change.name + "' exists"};
  const char* const ended = NameOf(LinkState::kEnded);
  if (sets("state") && change.values.at("state") != ended && TextAt(*before, "state") == ended)
    return Error{ErrorCode::kPolicyViolation, "link '" + change.name + "' has been promoted"};
  return {};
}

TopicLink TopicLinkOf(const ConfigMap& configs) {
  return {TextAt(configs, kLinkNameConfig), TextAt(configs, kLinkSourceConfig),
          EnumNamed(kLinkPhases, TextAt(configs, kLinkPhaseConfig), LinkPhase::kCopying)};
}

ConfigMap ConfigsOf(const TopicLink& link) {
  return {{kLinkNameConfig, link.link}, {kLinkSourceConfig, link.source_id}, {kLinkPhaseConfig, NameOf(link.phase)}};
}

SetTopicConfigs SetLinkPhase(TopicId topic, LinkPhase phase) {
  return {topic, {{kLinkPhaseConfig, NameOf(phase)}}, {}};
}

void KeepTopicLink(const ConfigMap& before, ConfigMap& after) {
  const TopicLink link = TopicLinkOf(before);
  if (link.phase == LinkPhase::kNone) return;
  if (!IsCopied(link.phase) && TopicLinkOf(after).phase < link.phase) after.erase(kLinkPhaseConfig);
  after.merge(ConfigsOf(link));
}

}  // namespace chronik::metadata
