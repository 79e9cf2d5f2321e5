// SPDX-License-Identifier: Apache-2.0
// The [[quotas]] of a cluster file.
#include <algorithm>
#include <array>
#include <format>

#include "kernel/metadata/owners.h"
#include "kernel/protocol/generated/alter_client_quotas.h"
#include "kernel/protocol/generated/describe_client_quotas.h"
#include "kernel/security/address.h"
#include "tools/ctl/apply/object_kind.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/quota.h"

namespace chronik::ctl {
namespace {

using QuotaEntity = decltype(QuotaOptions::entity);
using QuotaValues = std::map<std::string, double>;

constexpr std::array kEntityTypes = {"user", "client-id", "ip"};

std::string EntityKey(std::string type) {
  std::ranges::replace(type, '-', '_');
  return type;
}

// The user, else the client id or the address. A default has the empty name.
std::string ScopedName(const QuotaEntity& entity) {
  return (entity.contains("user") ? entity.at("user") : entity.begin()->second).value_or("");
}

std::string QuotaObject(const QuotaEntity& entity) {
  std::string parts;
  for (const auto& [type, name] : entity)
    parts += (parts.empty() ? "" : " and ") + (name ? ObjectName(type, *name) : "the default " + type);
  return "quota of " + parts;
}

ManagedObject ManagedQuota(const QuotaEntity& entity) {
  using Match = metadata::QuotaName::Match;
  const auto part = [&entity](const char* type) -> metadata::QuotaName {
    if (!entity.contains(type)) return {};
    return {entity.at(type) ? Match::kExact : Match::kDefault, entity.at(type).value_or("")};
  };
  const metadata::QuotaEntity stored{part("user"), part("client-id"), part("ip")};
  return {QuotaObject(entity), metadata::OwnerKey(stored), ScopedName(entity)};
}

std::map<QuotaEntity, QuotaValues> ReadQuotas(const Globals& globals) {
  const auto response = Ask<protocol::DescribeClientQuotasResponse>(globals, protocol::DescribeClientQuotasRequest());
  CheckKafka(response.error_code, "quotas", response.error_message);
  std::map<QuotaEntity, QuotaValues> quotas;
  if (!response.entries) return quotas;
  for (const auto& entry : *response.entries) {
    QuotaEntity entity;
    for (const auto& part : entry.entity) entity[part.entity_type] = part.entity_name;
    for (const auto& quota : entry.values) quotas[entity][quota.key] = quota.value;
  }
  return quotas;
}

std::vector<std::string> ExportQuotas(const Globals& globals, const NameScope& scope) {
  constexpr double kTomlIntegerMax = 9e18;
  std::vector<std::string> entries;
  for (const auto& [entity, values] : ReadQuotas(globals)) {
    if (!scope.Covers(ScopedName(entity))) continue;
    std::string& lines = entries.emplace_back();
    for (const auto& [type, name] : entity)
      lines += name ? TomlLine(EntityKey(type), *name) : "default_" + EntityKey(type) + " = true\n";
    for (const auto& [key, value] : values)
      lines += value < kTomlIntegerMax ? std::format("{} = {}\n", key, DecimalText(value))
                                       : TomlLine(key, DecimalText(value));
  }
  return entries;
}

std::pair<QuotaEntity, QuotaValues> DeclaredQuota(const Entry& entry) {
  QuotaEntity entity;
  std::vector<std::string> known;
  for (const char* type : kEntityTypes) {
    const std::string key = EntityKey(type);
    known.insert(known.end(), {key, "default_" + key});
    if (entry.Has(key)) entity[type] = entry.String(key);
    if (entry.Flag("default_" + key) && !entity.emplace(type, std::nullopt).second)
      entry.Refuse(key, key + " contradicts default_" + key);
  }
  if (entry.Has("ip")) entity["ip"] = security::CanonicalAddress(entry.String("ip")).value_or(entry.String("ip"));
  QuotaValues values;
  for (const std::string key : {"producer_byte_rate", "consumer_byte_rate", "request_percentage",
                                "controller_mutation_rate", "connection_creation_rate"}) {
    known.push_back(key);
    if (entry.Has(key)) entry.Blame(key, [&, text = entry.Scalar(key)] { values[key] = QuotaValue(key + "=" + text); });
  }
  entry.AllowOnly(known);
  if (entity.empty()) entry.Refuse("", "the quota has no user, client_id or ip");
  if (values.empty()) entry.Refuse("", "the quota has no limit, such as producer_byte_rate");
  return {entity, values};
}

void PlanQuota(const QuotaEntity& entity, const QuotaValues& current, const QuotaValues& wanted, Plan& plan) {
  const std::string object = QuotaObject(entity);
  protocol::AlterClientQuotasRequest::EntryData change;
  for (const auto& [type, name] : entity) change.entity.push_back({type, name});
  QuotaValues all = current;
  all.insert(wanted.begin(), wanted.end());
  std::string detail;
  for (const auto& [key, value] : all) {
    const bool remove = !wanted.contains(key);
    const std::string before = current.contains(key) ? DecimalText(value) : "(none)";
    const std::string after = remove ? "(none)" : DecimalText(wanted.at(key));
    if (remove && !wanted.empty() && !plan.Resets(ManagedQuota(entity), key + "=" + before)) continue;
    if (before != after) {
      change.ops.push_back({key, remove ? 0 : wanted.at(key), remove});
      detail += std::format("{}{} {} -> {}", detail.empty() ? "" : ", ", key, before, after);
    }
  }
  if (change.ops.empty()) return;
  const auto alter = [&plan, change, object](bool validate_only) {
    const protocol::AlterClientQuotasRequest request{{change}, validate_only};
    const auto result = Ask<protocol::AlterClientQuotasResponse>(plan.globals(), request).entries.at(0);
    CheckKafka(result.error_code, object, result.error_message);
  };
  alter(true);
  const Plan::Verb verb = current.empty() ? Plan::Verb::kCreate : Plan::Verb::kChange;
  plan.Add(wanted.empty() ? Plan::Verb::kDelete : verb, object, detail, [alter] { alter(false); });
}

void PlanQuotas(const std::vector<Entry>& entries, Plan& plan) {
  auto live = ReadQuotas(plan.globals());
  plan.ForEach(entries, [&](const Entry& entry) {
    const auto quota = DeclaredQuota(entry);
    plan.Declare(QuotaObject(quota.first), entry);
    plan.Claim(ManagedQuota(quota.first));
    entry.Blame("", [&] { PlanQuota(quota.first, live[quota.first], quota.second, plan); });
  });
  for (const auto& [entity, values] : live) {
    if (plan.Prunes(ManagedQuota(entity))) PlanQuota(entity, values, {}, plan);
  }
}

}  // namespace

const ObjectKind kQuotaKind{"quotas", metadata::kOwnedQuota, &ExportQuotas, &PlanQuotas};

}  // namespace chronik::ctl
