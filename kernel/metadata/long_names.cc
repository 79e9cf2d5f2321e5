// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/long_names.h"

#include <format>
#include <string>
#include <variant>

namespace chronik::metadata {
namespace {

// Sums the sizes of the long names.
struct LongNameCounter {
  void Add(const std::string& name) { bytes += name.size() > kMaxNameBytes ? name.size() : 0; }
  void Add(const Acl& acl) { AddAll(acl.principal, acl.resource.name); }
  void Add(const std::vector<Acl>& acls) {
    for (const Acl& acl : acls) Add(acl);
  }
  void AddAll(const auto&... values) { (Add(values), ...); }

  void operator()(const ChangeAcls& change) { AddAll(change.add, change.remove); }
  void operator()(const ChangeClaims& change) { (*this)(change.acls); }
  void operator()(const ChangeUser& change) { Add(change.name); }
  void operator()(const ChangeQuotas& change) { AddEntity(change.entity); }
  void operator()(const auto& /*without long names*/) {}
  void AddEntity(const QuotaEntity& entity) { AddAll(entity.user.name, entity.client.name); }

  size_t bytes = 0;
};

size_t LongBytesOf(std::span<const ClientCommand> commands) {
  LongNameCounter counter;
  for (const ClientCommand& command : commands) std::visit(counter, command);
  return counter.bytes;
}

Status CheckLongBytes(size_t bytes) {
  if (bytes <= kMaxBytesOfLongNames) return {};
  return Error{
      ErrorCode::kPolicyViolation,
      std::format("the names of over {} bytes in ACLs, users and quotas would take {} bytes, and the limit is {}",
                  kMaxNameBytes, bytes, kMaxBytesOfLongNames)};
}

}  // namespace

bool HasLongName(std::span<const ClientCommand> commands) { return LongBytesOf(commands) != 0; }

Status CheckLongNames(std::span<const ClientCommand> commands) { return CheckLongBytes(LongBytesOf(commands)); }

Status CheckLongNames(const ClientCommand& command) { return CheckLongNames(std::span(&command, 1)); }

Status CheckRoomForLongNames(std::span<const ClientCommand> commands, const ClientState& after) {
  if (!HasLongName(commands)) return {};
  LongNameCounter counter;
  after.acls.ForEach([&counter](const Acl& acl) { counter.Add(acl); });
  after.users.ForEach([&counter](const std::string& name, const auto&) { counter.Add(name); });
  after.quotas.ForEach([&counter](const QuotaEntity& entity, const auto&) { counter.AddEntity(entity); });
  after.claims.ForEach([&counter](const std::string&, const ClientState::Claims& claims) {
    for (const Acl& acl : claims.acls) counter.Add(acl);
  });
  return CheckLongBytes(counter.bytes);
}

}  // namespace chronik::metadata
