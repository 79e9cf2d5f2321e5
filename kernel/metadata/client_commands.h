// SPDX-License-Identifier: Apache-2.0
// The metadata commands that concern clients: their users, ACLs and quotas, the configs of their groups, and links.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "kernel/metadata/acl.h"

namespace chronik::metadata {

enum class ScramMechanism : int8_t { kSha256 = 1, kSha512 = 2 };  // the numbers of the Kafka protocol

// The stored form of a password (RFC 5802).
struct ScramCredential {
  std::string salt;
  int32_t iterations = 0;
  std::string stored_key;
  std::string server_key;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

// One part of a quota's entity.
struct QuotaName {
  enum class Match : uint8_t { kAbsent, kDefault, kExact };
  Match match = Match::kAbsent;
  std::string name = {};  // of kExact
  bool absent() const { return match == Match::kAbsent; }
  friend auto operator<=>(const QuotaName&, const QuotaName&) = default;
};

// A user, a client id or both; or an IP address.
struct QuotaEntity {
  QuotaName user = {};
  QuotaName client = {};
  QuotaName ip = {};
  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;
};

enum class QuotaKind : uint8_t { kProducedBytes, kFetchedBytes, kRequestPercent, kMutations, kConnections };

// In the commands, an empty optional removes the value.

struct ChangeAcls {
  std::vector<Acl> add;
  std::vector<Acl> remove;
  friend bool operator==(const ChangeAcls&, const ChangeAcls&) = default;
};

// A user exists while it has a credential.
struct ChangeUser {
  std::string name;
  std::map<ScramMechanism, std::optional<ScramCredential>> credentials;
  friend bool operator==(const ChangeUser&, const ChangeUser&) = default;
};

struct ChangeQuotas {
  QuotaEntity entity;
  std::map<QuotaKind, std::optional<double>> rates;
  friend bool operator==(const ChangeQuotas&, const ChangeQuotas&) = default;
};

struct ChangeGroupConfigs {
  std::string group;
  std::map<std::string, std::optional<std::string>> configs;
  friend bool operator==(const ChangeGroupConfigs&, const ChangeGroupConfigs&) = default;
};

// The configs of a resource whose type a feature has added; see ConfigResource.
using ResourceName = std::pair<int8_t, std::string>;  // with Kafka's number for the type
struct ChangeResourceConfigs {
  ResourceName resource;
  std::map<std::string, std::optional<std::string>> configs;
  friend bool operator==(const ChangeResourceConfigs&, const ChangeResourceConfigs&) = default;
};

// See link.h.
struct ChangeLink {
  std::string name;
  std::map<std::string, std::optional<std::string>> values;
  friend bool operator==(const ChangeLink&, const ChangeLink&) = default;
};

// See link_claims.h.
enum class Owner : uint8_t { kNone, kLink, kCluster };
struct ChangeClaims {
  std::string link;
  std::map<std::string, Owner> topics = {};
  ChangeAcls acls = {};
  friend bool operator==(const ChangeClaims&, const ChangeClaims&) = default;
};

using ClientCommand = std::variant<ChangeAcls, ChangeUser, ChangeQuotas, ChangeGroupConfigs, ChangeLink, ChangeClaims,
                                   ChangeResourceConfigs>;

}  // namespace chronik::metadata
