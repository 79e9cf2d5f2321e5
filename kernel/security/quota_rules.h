// SPDX-License-Identifier: Apache-2.0
// Kafka's client quotas (KIP-13, KIP-55, KIP-124, KIP-599, KIP-612): their names, and which one applies to a client.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/client_state.h"
#include "kernel/security/token_bucket.h"

namespace chronik::security {

std::string_view QuotaKey(metadata::QuotaKind kind);  // "producer_byte_rate"
// kInvalidArgument unless the entity can have a quota of this name.
Result<metadata::QuotaKind> QuotaKindOf(const metadata::QuotaEntity& entity, std::string_view key);
Status CheckQuotaRate(metadata::QuotaKind kind, double rate);

// The parts of an entity under their names in the Kafka protocol.
struct EntityPart {
  std::string_view type;
  metadata::QuotaName metadata::QuotaEntity::* member;
};
inline constexpr std::array<EntityPart, 3> kEntityParts = {{{"user", &metadata::QuotaEntity::user},
                                                            {"client-id", &metadata::QuotaEntity::client},
                                                            {"ip", &metadata::QuotaEntity::ip}}};

struct Quota {
  TokenBucket::Limit limit;  // in bytes, seconds, partitions or connections
  std::string bucket;        // clients with the same name here share the limit
};

// The quotas of one client, by kind; kConnections is not among them.
using ClientQuotas = std::array<std::optional<Quota>, static_cast<size_t>(metadata::QuotaKind::kConnections)>;

// For each kind the most specific entity applies: user and client id, then user, then client id, each exact before
// default. `principal` is "User:name".
ClientQuotas QuotasOfClient(const metadata::ClientState& state, std::string_view principal, std::string_view client_id);
// The quota of the address itself applies, else that of one of its `hosts`, else the default.
std::optional<Quota> QuotaOfAddress(const metadata::ClientState& state, const std::string& address,
                                    const std::vector<std::string>& hosts = {});

}  // namespace chronik::security
