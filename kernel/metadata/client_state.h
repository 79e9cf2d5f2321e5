// SPDX-License-Identifier: Apache-2.0
// The part of the metadata that ClientCommands change. Copies share their content.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/acl_table.h"
#include "kernel/metadata/client_commands.h"
#include "kernel/metadata/sorted_map.h"

namespace chronik::metadata {

inline constexpr size_t kMaxAcls = 200000;
inline constexpr size_t kMaxClientEntries = 100000;  // users; likewise quota entities, and groups with configs

struct ClientState {
  using Credentials = std::map<ScramMechanism, ScramCredential>;
  using Quotas = std::map<QuotaKind, double>;
  struct Claims {
    std::map<std::string, Owner> topics;
    std::set<Acl> acls;
  };

  // The state is of no further use after an error: kInvalidArgument if a value cannot be stored, kPolicyViolation if
  // there would be too many entries.
  Status Apply(const ClientCommand& command);
  // The commands that make this state of an empty one.
  std::vector<ClientCommand> AsCommands() const;

  AclTable acls;
  SortedMap<std::string, Credentials> users;
  // Tells a user from a deleted one of the same name: its first stored key. Kept in memory only, so after a snapshot it
  // is the current key, and older sessions of a user whose password was changed end too.
  SortedMap<std::string, std::string> user_origins;
  SortedMap<QuotaEntity, Quotas> quotas;
  SortedMap<std::string, std::map<std::string, std::string>> group_configs;
  SortedMap<ResourceName, std::map<std::string, std::string>> resource_configs;
  SortedMap<std::string, std::map<std::string, std::string>> links;
  SortedMap<std::string, Claims> claims;  // by link; see link_claims.h
};

}  // namespace chronik::metadata
