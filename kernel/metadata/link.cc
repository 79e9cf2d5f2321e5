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
            .state = EnumNamed(kLinkStates, TextAt(values, "state"), LinkState::kPaused),
            .failback = TextAt(values, "failback") == "true",
            .marks_since = ParseConfigInteger(TextAt(values, "marks.since")).value_or(-1),
            .releases = ParseConfigInteger(TextAt(values, "releases")).value_or(0),
            .untrusted_address = TextAt(values, "source.untrusted") == "true"};
  for (const auto& [key, member] : kLinkTexts) link.*member = TextAt(values, key);
  return link;
}

ChangeLink CreateLink(const Link& link) {
  ChangeLink change = SetLinkRate(link.name, link.bytes_per_second);
  change.values["state"] = NameOf(link.state);
  change.values["acls"] = link.acls ? "true" : "false";
  for (const auto& [key, member] : kLinkTexts) change.values[key] = link.*member;
  // Earlier releases would not delete these values with the link.
  if (link.marks_since < 0) return change;
  change.values["failback"] = link.failback ? "true" : "false";
  change.values["marks.since"] = std::to_string(link.marks_since);
  change.values["source.untrusted"] = link.untrusted_address ? "true" : "false";
  change.values["releases"] = std::to_string(link.releases);
  return change;
}

ChangeLink UpdateLink(const Link& before, const Link& after) {
  ChangeLink old = CreateLink(before);
  if (before.source != after.source || before.credentials_file != after.credentials_file) {
    old.values.erase("source");
    old.values.erase("source.untrusted");
    old.values.erase("credentials.file");
  }
  ChangeLink change = CreateLink(after);
  std::erase_if(change.values, [&old](const auto& value) { return old.values[value.first] == value.second; });
  return change;
}

ChangeLink DeleteLink(const std::string& name) {
  ChangeLink change = CreateLink({.name = name, .marks_since = 0});
  for (auto& [key, value] : change.values) value.reset();
  return change;
}

ChangeLink SetLinkState(const std::string& name, LinkState state) { return {name, {{"state", NameOf(state)}}}; }

ChangeLink SetLinkRate(const std::string& name, int64_t bytes_per_second) {
  return {name, {{"rate", std::to_string(bytes_per_second)}}};
}

Status CheckLinkChange(const ConfigMap* before, const ChangeLink& change) {
  const auto sets = [&](const char* key) { return change.values.contains(key) && change.values.at(key); };
  const bool creates = sets("source.cluster");
  if (before == nullptr)
    return creates ? Status() : Error{ErrorCode::kNotFound, "there is no link '" + change.name + "'"};
  if (creates) return Error{ErrorCode::kPolicyViolation, "link '" + change.name + "' exists"};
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
  if (!IsCopied(link.phase) && TopicLinkOf(after).phase < link.phase) after.erase(kLinkPhaseConfig);
  for (const auto& config : before) {
    if (IsLinkConfig(config.first)) after.insert(config);
  }
}

}  // namespace chronik::metadata
