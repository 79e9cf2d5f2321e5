// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/client_state.h"

#include <format>
#include <utility>

#include "kernel/metadata/client_wire.h"
#include "kernel/metadata/link.h"

namespace chronik::metadata {
namespace {

Error TooMany(size_t limit, const char* what) {
  return {ErrorCode::kPolicyViolation, std::format("a cluster can have at most {} {}", limit, what)};
}

template <class Key, class Values, class Changes>
Status ChangeEntry(SortedMap<Key, Values>& entries, const Key& key, const Changes& changes, const char* what) {
  const Values* const before = entries.Find(key);
  Values values = before != nullptr ? *before : Values();
  for (const auto& [name, value] : changes) {
    values.erase(name);
    if (value) values.emplace(name, *value);
  }
  if (values.size() > kMaxValuesPerEntry) return TooMany(kMaxValuesPerEntry, "values in one entry");
  if (values.empty()) {
    entries.Erase(key);
  } else {
    entries.Put(key, std::move(values));
  }
  return entries.size() <= kMaxClientEntries ? Status() : TooMany(kMaxClientEntries, what);
}

struct ClientApplier {
  ClientState& state;

  Status operator()(const ChangeAcls& c) const {
    for (const Acl& acl : c.remove) state.acls.Remove(acl);
    for (const Acl& acl : c.add) state.acls.Add(acl);
    return state.acls.size() <= kMaxAcls ? Status() : TooMany(kMaxAcls, "ACLs");
  }
  Status operator()(const ChangeUser& c) const {
    CHRONIK_RETURN_IF_ERROR(ChangeEntry(state.users, c.name, c.credentials, "users"));
    const ClientState::Credentials* const user = state.users.Find(c.name);
    if (user == nullptr) {
      state.user_origins.Erase(c.name);
    } else if (state.user_origins.Find(c.name) == nullptr) {
      state.user_origins.Put(c.name, user->begin()->second.stored_key);
    }
    return {};
  }
  Status operator()(const ChangeQuotas& c) const {
    return ChangeEntry(state.quotas, c.entity, c.rates, "entities with quotas");
  }
  Status operator()(const ChangeGroupConfigs& c) const {
    return ChangeEntry(state.group_configs, c.group, c.configs, "groups with configs");
  }
  Status operator()(const ChangeResourceConfigs& c) const {
    return ChangeEntry(state.resource_configs, c.resource, c.configs, "resources with configs");
  }
  Status operator()(const ChangeLink& c) const {
    CHRONIK_RETURN_IF_ERROR(CheckLinkChange(state.links.Find(c.name), c));
    CHRONIK_RETURN_IF_ERROR(ChangeEntry(state.links, c.name, c.values, "links"));
    if (state.links.Find(c.name) == nullptr) state.claims.Erase(c.name);
    return {};
  }
  Status operator()(const ChangeClaims& c) const {
    if (state.links.Find(c.link) == nullptr) return Error{ErrorCode::kNotFound, "there is no link '" + c.link + "'"};
    const ClientState::Claims* const before = state.claims.Find(c.link);
    ClientState::Claims claims = before != nullptr ? *before : ClientState::Claims();
    for (const auto& [name, owner] : c.topics) claims.topics[name] = owner;
    std::erase_if(claims.topics, [](const auto& topic) { return topic.second == Owner::kNone; });
    claims.acls.insert(c.acls.add.begin(), c.acls.add.end());
    for (const Acl& acl : c.acls.remove) claims.acls.erase(acl);
    state.claims.Put(c.link, std::move(claims));
    return {};
  }
};

template <class Change, class Entries>
void AddCommands(const Entries& entries, std::vector<ClientCommand>& commands) {
  entries.ForEach(
      [&](const auto& key, const auto& values) { commands.emplace_back(Change{key, {values.begin(), values.end()}}); });
}

}  // namespace

Status ClientState::Apply(const ClientCommand& command) {
  CHRONIK_RETURN_IF_ERROR(CheckStorable(command));
  return std::visit(ClientApplier{*this}, command);
}

std::vector<ClientCommand> ClientState::AsCommands() const {
  ChangeAcls all;
  acls.ForEach([&all](const Acl& acl) { all.add.push_back(acl); });
  std::vector<ClientCommand> commands;
  if (!all.add.empty()) commands.emplace_back(std::move(all));
  AddCommands<ChangeUser>(users, commands);
  AddCommands<ChangeQuotas>(quotas, commands);
  AddCommands<ChangeGroupConfigs>(group_configs, commands);
  AddCommands<ChangeResourceConfigs>(resource_configs, commands);
  AddCommands<ChangeLink>(links, commands);
  claims.ForEach([&](const std::string& link, const Claims& own) {
    commands.emplace_back(ChangeClaims{link, own.topics, {{own.acls.begin(), own.acls.end()}, {}}});
  });
  return commands;
}

}  // namespace chronik::metadata
