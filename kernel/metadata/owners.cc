// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/owners.h"

#include <format>
#include <set>
#include <utility>
#include <variant>

#include "kernel/base/crc32c.h"

namespace chronik::metadata {
namespace {

// The length keeps the fields of a key apart, whatever they contain.
std::string KeyField(const std::string& text) { return std::format("{}={},", text.size(), text); }
std::string KeyNumber(auto value) { return std::format("{},", static_cast<int>(value)); }

// Collects the keys of the objects that commands have touched, and that do not exist after them.
struct OrphanFinder {
  void operator()(const ChangeAcls& change) {
    for (const Acl& acl : change.remove) orphans.insert(OwnerKey(acl));
    for (const Acl& acl : change.add) orphans.erase(OwnerKey(acl));
  }
  void operator()(const ChangeUser& change) {
    if (image.clients().users.Find(change.name) == nullptr) orphans.insert(OwnerKey(kOwnedUser, change.name));
  }
  void operator()(const ChangeQuotas& change) {
    if (image.clients().quotas.Find(change.entity) == nullptr) orphans.insert(OwnerKey(change.entity));
  }
  void operator()(const ChangeResourceConfigs& change) {
    if (change.resource.first == kOwnerResource) {
      if (!Exists(change.resource.second)) orphans.insert(change.resource.second);
    } else if (image.clients().resource_configs.Find(change.resource) == nullptr) {
      orphans.insert(OwnerKey(change.resource));
    }
  }
  void operator()(const auto& /*of nothing that has an owner*/) {}

  bool Exists(const std::string& key) {
    if (key.starts_with(kOwnedGroup)) return true;
    if (key.starts_with(kOwnedTopic)) return image.FindTopic(key.substr(kOwnedTopic.size())) != nullptr;
    if (existing.empty()) ListExisting();
    return existing.contains(key);
  }

  // A key with a checksum does not tell its object, so the objects are listed.
  void ListExisting() {
    const ClientState& state = image.clients();
    state.acls.ForEach([this](const Acl& acl) { existing.insert(OwnerKey(acl)); });
    state.users.ForEach([this](const std::string& name, const auto&) { existing.insert(OwnerKey(kOwnedUser, name)); });
    state.quotas.ForEach([this](const QuotaEntity& entity, const auto&) { existing.insert(OwnerKey(entity)); });
    state.resource_configs.ForEach([this](const ResourceName& resource, const auto&) {
      if (resource.first != kOwnerResource) existing.insert(OwnerKey(resource));
    });
    for (const auto& [node, configs] : image.broker_configs()) existing.insert(OwnerKey(node));
  }

  const MetadataImage& image;
  std::set<std::string> orphans = {};
  std::set<std::string> existing = {};
};

void EraseOwners(ImageEditor& editor, std::set<std::string> keys) {
  std::erase_if(keys, [&editor](const std::string& key) { return !HasOwner(editor.image(), key); });
  if (keys.empty()) return;
  ClientState state = editor.image().clients();
  for (const std::string& key : keys) state.resource_configs.Erase(ResourceName(kOwnerResource, key));
  editor.SetClients(std::move(state));
}

}  // namespace

std::string OwnerKey(std::string_view kind, std::string_view name) {
  constexpr size_t kChecksumBytes = 11;
  std::string key = std::string(kind).append(name);
  if (key.size() <= kMaxNameBytes) return key;
  size_t kept = kMaxNameBytes - kChecksumBytes;
  while (kept > kind.size() && (static_cast<uint8_t>(key[kept]) & 0xc0) == 0x80) --kept;  // JSON needs whole characters
  return std::format("{}#{}", key.substr(0, kept), Crc32c(AsBytes(key)));
}

std::string OwnerKey(const Acl& acl) {
  const auto& [principal, resource, grant] = acl;
  return OwnerKey(kOwnedAcl, KeyNumber(grant.permission) + KeyNumber(grant.operation) + KeyNumber(resource.type) +
                                 KeyNumber(resource.pattern) + KeyField(resource.name) + KeyField(grant.host) +
                                 KeyField(principal));
}

std::string OwnerKey(const QuotaEntity& entity) {
  std::string name;
  for (const QuotaName* part : {&entity.user, &entity.client, &entity.ip})
    name += KeyNumber(part->match) + KeyField(part->name);
  return OwnerKey(kOwnedQuota, name);
}

std::string OwnerKey(NodeId broker) { return OwnerKey(kOwnedBroker, std::to_string(broker.value)); }

std::string OwnerKey(const ResourceName& resource) {
  return OwnerKey(kOwnedResource, KeyNumber(resource.first) + resource.second);
}

std::string_view KindOfOwnerKey(std::string_view key) {
  for (const std::string_view kind :
       {kOwnedTopic, kOwnedGroup, kOwnedUser, kOwnedAcl, kOwnedQuota, kOwnedBroker, kOwnedResource}) {
    if (key.starts_with(kind)) return kind;
  }
  return {};
}

ChangeResourceConfigs SetOwner(std::string key, std::optional<std::string> owner) {
  return {{kOwnerResource, std::move(key)}, {{kOwnerConfig, std::move(owner)}}};
}

bool HasOwner(const MetadataImage& image, const std::string& key) {
  return image.clients().resource_configs.Find(ResourceName(kOwnerResource, key)) != nullptr;
}

void DropOwner(ImageEditor& editor, const std::string& key) { EraseOwners(editor, {key}); }

void DropOrphanedOwners(ImageEditor& editor, std::span<const ClientCommand> applied) {
  if (editor.image().cluster_version() < kOwnersVersion) return;
  OrphanFinder finder{editor.image()};
  for (const ClientCommand& command : applied) std::visit(finder, command);
  EraseOwners(editor, std::move(finder.orphans));
}

}  // namespace chronik::metadata
