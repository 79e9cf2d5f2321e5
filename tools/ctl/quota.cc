// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/quota.h"

#include <charconv>
#include <cstdint>
#include <sstream>

#include "kernel/config/option.h"
#include "kernel/protocol/generated/alter_client_quotas.h"
#include "kernel/protocol/generated/describe_client_quotas.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

double QuotaValue(const std::string& quota) {
  const size_t equals = quota.find('=');
  const std::string text = equals == std::string::npos ? "" : quota.substr(equals + 1);
  if (const Result<int64_t> bytes = config::ParseBytes(text);
      bytes.ok() && quota.substr(0, equals).ends_with("_byte_rate"))
    return static_cast<double>(*bytes);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size())
    throw Failure(kUsage, "'" + quota + "' is not KEY=NUMBER");
  return value;
}

int QuotaList(const Globals& globals) {
  auto response = Ask<protocol::DescribeClientQuotasResponse>(globals, protocol::DescribeClientQuotasRequest());
  CheckKafka(response.error_code, "quotas", response.error_message);
  if (!response.entries) response.entries.emplace();
  Json::Value out;
  out["quotas"] = Json::Value(Json::arrayValue);
  Table table({"ENTITY", "QUOTA", "VALUE"});
  for (const auto& entry : *response.entries) {
    Json::Value& one = out["quotas"].append(Json::Value());
    std::string entity;
    for (const auto& part : entry.entity) {
      one["entity"][part.entity_type] = part.entity_name ? Json::Value(*part.entity_name) : Json::Value();
      entity += (entity.empty() ? "" : ", ") +
                (part.entity_name ? part.entity_type + "=" + *part.entity_name : "default " + part.entity_type);
    }
    for (const auto& quota : entry.values) {
      one["values"][quota.key] = quota.value;
      std::ostringstream number;
      number.precision(15);
      number << quota.value;
      table.Add({entity, quota.key, number.str()});
    }
  }
  return PrintOutcome(globals, out, table);
}

int QuotaAlter(const Globals& globals, const QuotaOptions& options, bool remove) {
  if (options.entity.empty())
    throw Failure(kUsage, "name the clients with --user, --client-id or --ip, or a --default-* option");
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : options.entity) entry.entity.push_back({type, name});
  for (const std::string& quota : options.quotas)
    entry.ops.push_back({remove ? quota : quota.substr(0, quota.find('=')), remove ? 0 : QuotaValue(quota), remove});
  for (const auto& result : Ask<protocol::AlterClientQuotasResponse>(globals, request).entries)
    CheckKafka(result.error_code, "quotas", result.error_message);
  Json::Value out;
  out[remove ? "deleted" : "set"] = true;
  return PrintOutcome(globals, out, remove ? "quotas deleted" : "quotas set");
}

}  // namespace chronik::ctl
