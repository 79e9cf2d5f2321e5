// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/quota_rules.h"

#include <algorithm>
#include <cmath>
#include <format>
#include <sstream>
#include <utility>

namespace chronik::security {
namespace {

using metadata::QuotaKind;
using metadata::QuotaName;

constexpr std::array<std::string_view, 5> kQuotaKeys = {"producer_byte_rate", "consumer_byte_rate",
                                                        "request_percentage", "controller_mutation_rate",
                                                        "connection_creation_rate"};
constexpr TokenBucket::Seconds kMutationBurst{11};  // Kafka's default window
constexpr size_t kBucketClientIdBytes = 256;        // a client chooses its id, and must not choose the memory it takes

TokenBucket::Limit LimitOf(QuotaKind kind, double rate) {
  constexpr std::chrono::seconds kQuotaWindow{11};  // Kafka's quota.window.num times quota.window.size.seconds
  if (kind == QuotaKind::kMutations) return {rate, kMutationBurst};
  return {.per_second = kind == QuotaKind::kRequestPercent ? rate / 100 : rate, .window = kQuotaWindow};
}

std::array<QuotaName, 3> MatchesOf(std::string_view name) {
  return {{{QuotaName::Match::kExact, std::string(name)}, {QuotaName::Match::kDefault}, {QuotaName::Match::kAbsent}}};
}

}  // namespace

std::string_view QuotaKey(QuotaKind kind) { return kQuotaKeys[static_cast<size_t>(kind)]; }

Result<QuotaKind> QuotaKindOf(const metadata::QuotaEntity& entity, std::string_view key) {
  const auto* const found = std::ranges::find(kQuotaKeys, key);
  const auto kind = static_cast<QuotaKind>(found - kQuotaKeys.begin());
  if (found != kQuotaKeys.end() && (kind == QuotaKind::kConnections) != entity.ip.absent()) return kind;
  return Error{ErrorCode::kInvalidArgument,
               std::format("{} has no quota '{}'", entity.ip.absent() ? "a user or client id" : "an IP address", key)};
}

Status CheckQuotaRate(QuotaKind kind, double rate) {
  const bool whole = kind != QuotaKind::kRequestPercent && kind != QuotaKind::kMutations;
  if (std::isfinite(rate) && rate > 0 && (!whole || rate == std::floor(rate))) return {};
  std::ostringstream why;
  why << QuotaKey(kind) << " must be a " << (whole ? "whole " : "") << "number above 0, not " << rate;
  return Error{ErrorCode::kInvalidArgument, why.str()};
}

ClientQuotas QuotasOfClient(const metadata::ClientState& state, std::string_view principal,
                            std::string_view client_id) {
  ClientQuotas quotas;
  const std::string_view name = principal.substr(principal.find(':') + 1);
  for (const QuotaName& user : MatchesOf(name)) {
    for (const QuotaName& client : MatchesOf(client_id)) {
      const auto* const rates = state.quotas.Find(metadata::QuotaEntity{user, client});
      if (rates == nullptr) continue;
      std::string owner = user.absent() ? "-" : std::format("{}:{}", name.size(), name);
      if (!client.absent()) owner.append("/").append(client_id.substr(0, kBucketClientIdBytes));
      for (const auto& [kind, rate] : *rates) {
        const auto index = static_cast<size_t>(kind);
        if (index < quotas.size() && !quotas[index])
          quotas[index] = {LimitOf(kind, rate), std::to_string(index) + owner};
      }
    }
  }
  return quotas;
}

std::optional<Quota> QuotaOfAddress(const metadata::ClientState& state, const std::string& address,
                                    const std::vector<std::string>& hosts) {
  std::vector<QuotaName> matches = {{QuotaName::Match::kExact, address}};
  for (const std::string& host : hosts) matches.push_back({QuotaName::Match::kExact, host});
  matches.push_back({QuotaName::Match::kDefault});
  for (const QuotaName& ip : matches) {
    const auto* const rates = state.quotas.Find(metadata::QuotaEntity{.ip = ip});
    if (rates != nullptr && rates->contains(QuotaKind::kConnections))
      return Quota{{rates->at(QuotaKind::kConnections)}, "ip " + address};
  }
  return std::nullopt;
}

}  // namespace chronik::security
