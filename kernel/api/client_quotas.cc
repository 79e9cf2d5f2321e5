// SPDX-License-Identifier: Apache-2.0
// DescribeClientQuotas (key 48) and AlterClientQuotas (key 49), of KIP-546.
#include <algorithm>
#include <cstdint>
#include <format>
#include <map>
#include <sstream>
#include <utility>

#include "kernel/api/client_change.h"
#include "kernel/api/table.h"
#include "kernel/metadata/long_names.h"
#include "kernel/protocol/generated/alter_client_quotas.h"
#include "kernel/protocol/generated/describe_client_quotas.h"
#include "kernel/security/address.h"

namespace chronik::api {
namespace {

using metadata::QuotaEntity;
using metadata::QuotaName;
using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;
using protocol::DescribeClientQuotasRequest;
using security::kEntityParts;

enum QuotaMatchType : int8_t { kExactName = 0, kDefaultName = 1, kAnyName = 2 };

using QuotaFilter = std::map<std::string, std::optional<QuotaName>, std::less<>>;  // by type; empty: any name
using EntityParts = std::map<std::string, std::optional<std::string>>;             // by type; empty: the default

constexpr size_t kHostNameBytesMax = 253;

Error InvalidQuota(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

const security::EntityPart* PartNamed(const std::string& type) {
  const auto* const part = std::ranges::find(kEntityParts, type, &security::EntityPart::type);
  return part != kEntityParts.end() ? part : nullptr;
}

QuotaName QuotaNameOf(const std::string& type, const std::optional<std::string>& name) {
  if (!name) return {QuotaName::Match::kDefault};
  return {QuotaName::Match::kExact, type == "ip" ? security::CanonicalAddress(*name).value_or(*name) : *name};
}

Result<QuotaFilter> ReadFilter(const DescribeClientQuotasRequest& request) {
  QuotaFilter filter;
  for (const auto& [type, match_type, match] : request.components) {
    if (type.empty() || filter.contains(type))
      return InvalidQuota("the entity type '" + type + "' is empty or repeated");
    if (PartNamed(type) == nullptr)
      return Error{ErrorCode::kUnsupportedVersion, "there is no entity type '" + type + "'"};
    if (match_type < kExactName || match_type > kAnyName || match.has_value() != (match_type == kExactName))
      return InvalidQuota("only an exact match has a name, and it must have one");
    filter[type] = match_type == kAnyName ? std::nullopt : std::optional(QuotaNameOf(type, match));
  }
  if (filter.contains("ip") && filter.size() > 1) return InvalidQuota("ip does not go with user or client-id");
  return filter;
}

bool MatchesFilter(const QuotaEntity& entity, const QuotaFilter& filter, bool strict) {
  return std::ranges::all_of(kEntityParts, [&](const security::EntityPart& part) {
    const QuotaName& name = entity.*part.member;
    const auto wanted = filter.find(part.type);
    if (wanted == filter.end()) return !strict || name.absent();
    return wanted->second ? name == *wanted->second : !name.absent();
  });
}

// As in Kafka, the last name of a repeated type counts.
EntityParts PartsOf(const AlterClientQuotasRequest::EntryData& entry) {
  EntityParts parts;
  for (const auto& [type, name] : entry.entity) parts[type] = name;
  return parts;
}

bool IsHostName(const QuotaName& ip) { return !ip.name.empty() && !security::CanonicalAddress(ip.name); }

Result<QuotaEntity> ReadEntity(const EntityParts& parts) {
  QuotaEntity entity;
  if (parts.empty()) return InvalidQuota("a quota needs an entity");
  for (const auto& [type, name] : parts) {
    const security::EntityPart* const part = PartNamed(type);
    if (part == nullptr) return InvalidQuota("the entity type '" + type + "' is unknown");
    if (name && (name->empty() || name->size() > metadata::kMaxLongNameBytes))
      return InvalidQuota(std::format("the name of an entity has 1 to {} bytes", metadata::kMaxLongNameBytes));
    if (type == "ip" && name && name->size() > kHostNameBytesMax)
      return InvalidQuota(std::format("a name of {} bytes is no IP address or host name", name->size()));
    entity.*part->member = QuotaNameOf(type, name);
  }
  if (!entity.ip.absent() && parts.size() > 1) return InvalidQuota("ip does not go with user or client-id");
  return entity;
}

// Kafka's tools read byte rates as 64-bit integers, and connection rates as 32-bit ones.
Status CheckRate(metadata::QuotaKind kind, double rate) {
  using enum metadata::QuotaKind;
  CHRONIK_RETURN_IF_ERROR(security::CheckQuotaRate(kind, rate));
  const int64_t most = kind == kConnections ? INT32_MAX : INT64_MAX;
  if (kind == kRequestPercent || kind == kMutations || rate <= static_cast<double>(most)) return {};
  return InvalidQuota(std::format("{} can be at most {}, not {}", security::QuotaKey(kind), most, rate));
}

Result<metadata::ChangeQuotas> ReadChange(const AlterClientQuotasRequest::EntryData& entry) {
  Result<QuotaEntity> entity = ReadEntity(PartsOf(entry));
  if (!entity.ok()) return entity.error();
  metadata::ChangeQuotas change{*std::move(entity), {}};
  CHRONIK_RETURN_IF_ERROR(metadata::CheckLongNames(change));
  for (const auto& [key, rate, remove] : entry.ops) {
    const Result<metadata::QuotaKind> kind = security::QuotaKindOf(change.entity, key);
    if (!kind.ok() && remove) continue;  // it is not set
    if (!kind.ok()) return kind.error();
    if (!remove) CHRONIK_RETURN_IF_ERROR(CheckRate(*kind, rate));
    if (!change.rates.emplace(*kind, remove ? std::nullopt : std::optional(rate)).second)
      return InvalidQuota(key + " is named twice");
  }
  return change;
}

std::string DescribeChange(const AlterClientQuotasRequest::EntryData& entry) {
  std::ostringstream text;
  text.precision(15);
  for (const auto& [type, name] : entry.entity) text << type << (name ? " '" + *name + "' " : " default ");
  for (const auto& [key, rate, remove] : entry.ops)
    remove ? text << " delete " << key : text << ' ' << key << '=' << rate;
  return text.str();
}

// A host that has a quota needs no lookup, so that the quota can be deleted after the host has gone.
QuotaHosts::Names NewHostsOf(const AlterClientQuotasRequest& request, const metadata::MetadataImage& image) {
  QuotaHosts::Names hosts;
  for (const auto& entry : request.entries) {
    const Result<metadata::ChangeQuotas> change = ReadChange(entry);
    if (change.ok() && IsHostName(change->entity.ip) && image.clients().quotas.Find(change->entity) == nullptr)
      hosts.insert(change->entity.ip.name);
  }
  return hosts;
}

// As in Kafka, an entity that is named again gets one result, an error, although its first change is made.
void AlterQuotas(CallPtr call, const AlterClientQuotasRequest& request, const Status& allowed,
                 const QuotaHosts::Names& unknown_hosts) {
  AlterClientQuotasResponse response;
  ClientCommands commands;
  std::map<EntityParts, size_t> places;  // in the response
  for (const auto& entry : request.entries) {
    const auto [place, is_new] = places.try_emplace(PartsOf(entry), response.entries.size());
    if (!is_new && allowed.ok()) {
      SetError(response.entries[place->second], InvalidQuota("the entity is named more than once"));
      continue;
    }
    auto& result = response.entries.emplace_back();
    for (const auto& [type, name] : place->first) result.entity.push_back({type, name});
    Result<metadata::ChangeQuotas> change = allowed.ok() ? ReadChange(entry) : allowed.error();
    if (change.ok() && unknown_hosts.contains(change->entity.ip.name))
      change = InvalidQuota("'" + change->entity.ip.name + "' is no IP address or known host name");
    if (!change.ok()) {
      SetError(result, change.error());
    } else if (!request.validate_only) {
      call->access.NoteChange(DescribeChange(entry));
      commands.emplace_back(*std::move(change));
    }
  }
  CommitAndReply(std::move(call), std::move(commands), std::move(response), &AlterClientQuotasResponse::entries);
}

}  // namespace

void HandleDescribeClientQuotas(CallPtr call) {
  DescribeClientQuotasRequest request;
  if (!call->Decode(&request)) return;
  protocol::DescribeClientQuotasResponse response;
  if (!call->Authorize(response, kDescribeConfigsCluster)) return;
  const Result<QuotaFilter> filter = ReadFilter(request);
  if (!filter.ok()) {
    SetError(response, filter.error());
    return call->Reply(response);
  }
  response.entries.emplace();
  call->broker.cluster.image()->clients().quotas.ForEach([&](const QuotaEntity& entity, const auto& rates) {
    if (!MatchesFilter(entity, *filter, request.strict)) return;
    auto& entry = response.entries->emplace_back();
    for (const auto& [type, member] : kEntityParts) {
      const auto& [match, name] = entity.*member;
      if (match == QuotaName::Match::kAbsent) continue;
      entry.entity.push_back(
          {std::string(type), match == QuotaName::Match::kExact ? std::optional(name) : std::nullopt});
    }
    for (const auto& [kind, rate] : rates) entry.values.push_back({std::string(security::QuotaKey(kind)), rate});
  });
  call->Reply(response);
}

void HandleAlterClientQuotas(CallPtr call) {
  AlterClientQuotasRequest request;
  if (!call->Decode(&request)) return;
  const Status allowed = CheckCluster(*call, kAlterConfigsCluster);
  QuotaHosts::Names hosts = allowed.ok() ? NewHostsOf(request, *call->broker.cluster.image()) : QuotaHosts::Names();
  QuotaHosts* const resolver = call->services.security().hosts;
  if (hosts.empty() || resolver == nullptr) return AlterQuotas(std::move(call), request, allowed, hosts);
  Executor& shard = call->services.executor(call->shard);
  auto alter = [call = std::move(call), request = std::move(request)](const QuotaHosts::Names& unknown) mutable {
    AlterQuotas(std::move(call), request, {}, unknown);
  };
  resolver->FindUnknown(std::move(hosts), AnswerOn<QuotaHosts::Names>(shard, std::move(alter)));
}

}  // namespace chronik::api
