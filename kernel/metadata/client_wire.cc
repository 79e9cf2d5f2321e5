// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/client_wire.h"

#include <bit>
#include <cmath>
#include <format>
#include <type_traits>
#include <utility>

#include "kernel/metadata/command_wire.h"
#include "kernel/metadata/long_names.h"

namespace chronik::metadata {
namespace {

// Stored: numbers are never reused.
enum class ClientCommandType : uint8_t {
  kAcls = 1,
  kUser = 2,
  kQuotas = 3,
  kGroupConfigs = 4,
  kLink = 5,
  kClaims = 6,
  kResourceConfigs = 7,
};

constexpr size_t kMinAclBytes = 3 * sizeof(uint32_t) + 4;

struct ClientWriter {
  WireWriter* out;

  template <class Enum>
    requires std::is_enum_v<Enum>
  void Put(Enum value) const {
    out->Put(static_cast<uint8_t>(value));
  }
  void Put(const std::string& text) const { out->Put(text); }
  void Put(double rate) const { out->Put(std::bit_cast<uint64_t>(rate)); }
  void Put(const ScramCredential& credential) const {
    PutAll(credential.salt, credential.stored_key, credential.server_key);
    out->Put(credential.iterations);
  }
  void Put(const QuotaName& part) const { PutAll(part.match, part.name); }
  void Put(const std::vector<Acl>& acls) const {
    out->PutCount(acls.size());
    for (const auto& [principal, resource, grant] : acls)
      PutAll(principal, resource.type, resource.pattern, resource.name, grant.host, grant.operation, grant.permission);
  }
  template <class Name, class Value>
  void Put(const std::map<Name, std::optional<Value>>& changes) const {
    out->PutCount(changes.size());
    for (const auto& [name, value] : changes) {
      Put(name);
      out->Put(static_cast<uint8_t>(value.has_value()));
      if (value) Put(*value);
    }
  }
  void PutAll(const auto&... values) const { (Put(values), ...); }

  void operator()(const ChangeAcls& c) const { PutAll(ClientCommandType::kAcls, c.add, c.remove); }
  void operator()(const ChangeUser& c) const { PutAll(ClientCommandType::kUser, c.name, c.credentials); }
  void operator()(const ChangeQuotas& c) const {
    PutAll(ClientCommandType::kQuotas, c.entity.user, c.entity.client, c.entity.ip, c.rates);
  }
  void operator()(const ChangeGroupConfigs& c) const { PutAll(ClientCommandType::kGroupConfigs, c.group, c.configs); }
  void operator()(const ChangeResourceConfigs& c) const {
    Put(ClientCommandType::kResourceConfigs);
    out->Put(c.resource.first);
    PutAll(c.resource.second, c.configs);
  }
  void operator()(const ChangeLink& c) const { PutAll(ClientCommandType::kLink, c.name, c.values); }
  void operator()(const ChangeClaims& c) const {
    PutAll(ClientCommandType::kClaims, c.link);
    out->PutCount(c.topics.size());
    for (const auto& [name, owner] : c.topics) PutAll(name, owner);
    PutAll(c.acls.add, c.acls.remove);
  }
};

template <class Enum>
Enum TakeEnum(WireReader* in, Enum first, Enum last) {
  const auto value = static_cast<Enum>(in->Take<uint8_t>());
  if (value < first || value > last) in->Fail();
  return value;
}

std::string TakeName(WireReader* in) { return in->TakeString(kMaxNameBytes); }
std::string TakeLongName(WireReader* in) { return in->TakeString(kMaxLongNameBytes); }

std::vector<Acl> TakeAcls(WireReader* in) {
  std::vector<Acl> acls(in->TakeCount(in->left(), kMinAclBytes));
  for (auto& [principal, resource, grant] : acls) {
    principal = TakeLongName(in);
    resource = {TakeEnum(in, ResourceType::kTopic, ResourceType::kUser),
                TakeEnum(in, PatternType::kLiteral, PatternType::kPrefixed), TakeLongName(in)};
    grant = {TakeName(in), TakeEnum(in, AclOperation::kAll, AclOperation::kTwoPhaseCommit),
             TakeEnum(in, AclPermission::kDeny, AclPermission::kAllow)};
    if (resource.name.empty()) in->Fail();
  }
  return acls;
}

ScramMechanism TakeMechanism(WireReader* in) { return TakeEnum(in, ScramMechanism::kSha256, ScramMechanism::kSha512); }

ScramCredential TakeCredential(WireReader* in) {
  ScramCredential credential;
  credential.salt = TakeName(in);
  credential.stored_key = TakeName(in);
  credential.server_key = TakeName(in);
  credential.iterations = in->Take<int32_t>();
  if (credential.iterations < 1) in->Fail();
  return credential;
}

QuotaName TakeQuotaName(WireReader* in, std::string (*take_name)(WireReader*)) {
  QuotaName part{TakeEnum(in, QuotaName::Match::kAbsent, QuotaName::Match::kExact), take_name(in)};
  if (part.match != QuotaName::Match::kExact && !part.name.empty()) in->Fail();
  return part;
}

QuotaKind TakeQuotaKind(WireReader* in) { return TakeEnum(in, QuotaKind::kProducedBytes, QuotaKind::kConnections); }

double TakeRate(WireReader* in) {
  const auto rate = std::bit_cast<double>(in->Take<uint64_t>());
  if (!std::isfinite(rate) || rate <= 0) in->Fail();
  return rate;
}

// Names must ascend, so that a command has one encoding.
template <class Name, class Value>
std::map<Name, std::optional<Value>> TakeChanges(WireReader* in, Name (*take_name)(WireReader*),
                                                 Value (*take_value)(WireReader*)) {
  std::map<Name, std::optional<Value>> changes;
  for (size_t left = in->TakeCount(kMaxValuesPerEntry, 2); left > 0 && in->ok(); --left) {
    Name name = take_name(in);
    if (!changes.empty() && name <= changes.rbegin()->first) in->Fail();
    changes.emplace(std::move(name), TakeBool(in) ? std::optional(take_value(in)) : std::nullopt);
  }
  return changes;
}

std::map<std::string, Owner> TakeOwners(WireReader* in) {
  std::map<std::string, Owner> owners;
  for (size_t left = in->TakeCount(in->left(), sizeof(uint32_t)); left > 0 && in->ok(); --left) {
    std::string name = TakeName(in);
    if (!owners.empty() && name <= owners.rbegin()->first) in->Fail();
    owners.emplace(std::move(name), TakeEnum(in, Owner::kNone, Owner::kCluster));
  }
  return owners;
}

}  // namespace

void PutClientCommand(WireWriter* out, const ClientCommand& command) { std::visit(ClientWriter{out}, command); }

ClientCommand TakeClientCommand(WireReader* in) {
  switch (static_cast<ClientCommandType>(in->Take<uint8_t>())) {
    case ClientCommandType::kAcls: return ChangeAcls{TakeAcls(in), TakeAcls(in)};
    case ClientCommandType::kUser: return ChangeUser{TakeLongName(in), TakeChanges(in, TakeMechanism, TakeCredential)};
    case ClientCommandType::kQuotas:
      return ChangeQuotas{
          {TakeQuotaName(in, TakeLongName), TakeQuotaName(in, TakeLongName), TakeQuotaName(in, TakeName)},
          TakeChanges(in, TakeQuotaKind, TakeRate)};
    case ClientCommandType::kGroupConfigs: return ChangeGroupConfigs{TakeName(in), TakeChanges(in, TakeName, TakeName)};
    case ClientCommandType::kResourceConfigs:
      return ChangeResourceConfigs{{in->Take<int8_t>(), TakeName(in)}, TakeChanges(in, TakeName, TakeName)};
    case ClientCommandType::kLink: return ChangeLink{TakeName(in), TakeChanges(in, TakeName, TakeName)};
    case ClientCommandType::kClaims: return ChangeClaims{TakeName(in), TakeOwners(in), {TakeAcls(in), TakeAcls(in)}};
  }
  in->Fail();
  return {};
}

Status CheckStorable(const ClientCommand& command) {
  WireWriter out;
  PutClientCommand(&out, command);
  WireReader in(out.bytes());
  TakeClientCommand(&in);
  if (in.done()) return {};
  return Error{ErrorCode::kInvalidArgument,
               std::format("a value is out of range, or a name has more than {} bytes", kMaxNameBytes)};
}

}  // namespace chronik::metadata
