// SPDX-License-Identifier: Apache-2.0
// `chronikctl telemetry`: the subscriptions to the metrics of clients.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "features/telemetry/ctl/subscription_kind.h"
#include "features/telemetry/pure/subscriptions.h"
#include "kernel/protocol/generated/alter_configs.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct SubscriptionOptions {
  std::string name;
  std::string metrics;
  std::string match;
  int64_t interval_ms = 0;
};

int ListSubscriptions(const Globals& globals) {
  protocol::DescribeConfigsRequest request;
  for (const std::string& name : SubscriptionNames(globals))
    request.resources.push_back({telemetry::kSubscriptionResource, name, std::nullopt});
  const auto described = Ask<protocol::DescribeConfigsResponse>(globals, request);
  Json::Value out;
  out["subscriptions"] = Json::arrayValue;
  Table table({"NAME", "METRICS", "INTERVAL-MS", "MATCH"});
  for (const auto& result : described.results) {
    CheckKafka(result.error_code, "subscription '" + result.resource_name + "'", result.error_message);
    Json::Value& one = out["subscriptions"].append(Json::Value());
    one["name"] = result.resource_name;
    Json::Value& configs = one["configs"];
    for (const auto& config : result.configs) configs[config.name] = config.value.value_or("");
    table.Add({result.resource_name, Text(configs["metrics"]), Text(configs["interval.ms"]), Text(configs["match"])});
  }
  return PrintOutcome(globals, out, table);
}

// Without configs, the subscription ends.
int ReplaceSubscription(const Globals& globals, const std::string& name, const metadata::ConfigMap& configs) {
  protocol::AlterConfigsRequest request;
  request.resources.push_back({telemetry::kSubscriptionResource, name, {}});
  for (const auto& [key, value] : configs) request.resources.back().configs.push_back({key, value});
  const auto result = Ask<protocol::AlterConfigsResponse>(globals, request).responses.at(0);
  CheckKafka(result.error_code, "subscription '" + name + "'", result.error_message);
  Json::Value out;
  out["name"] = name;
  out["deleted"] = configs.empty();
  return PrintOutcome(globals, out, "subscription " + Text(out["name"]) + (configs.empty() ? " deleted" : " set"));
}

int SetSubscription(const Globals& globals, const SubscriptionOptions& options) {
  if (options.metrics.empty()) throw Failure(kUsage, "--metrics is empty; '*' stands for all");
  if (options.metrics != "*" && options.metrics.contains('*'))
    throw Failure(kUsage, "--metrics '" + Text(options.metrics) + "': a prefix takes no '*'");
  return ReplaceSubscription(
      globals, options.name,
      {{"metrics", options.metrics}, {"match", options.match}, {"interval.ms", std::to_string(options.interval_ms)}});
}

int DeleteSubscription(const Globals& globals, const std::string& name) {
  if (std::ranges::count(SubscriptionNames(globals), name) == 0)
    throw Failure(kNotFound, "there is no subscription '" + Text(name) + "'");
  return ReplaceSubscription(globals, name, {});
}

}  // namespace

void AddTelemetry(CLI::App* app, const LinePtr& line) {
  line->feature_kinds.push_back(&kSubscriptionKind);
  const auto options = std::make_shared<SubscriptionOptions>();
  CLI::App* group = Group(app, "telemetry", "Subscriptions to the metrics of clients");
  Command(group, "list", "Lists all subscriptions", line, [](Line& l) { return ListSubscriptions(l.globals); });
  CLI::App* set = Command(group, "set", "Creates or replaces a subscription; nodes need plugins.client_metrics", line,
                          [options](Line& l) { return SetSubscription(l.globals, *options); });
  CLI::App* remove = Command(group, "delete", "Ends a subscription", line,
                             [options](Line& l) { return DeleteSubscription(l.globals, options->name); });
  for (CLI::App* command : {set, remove})
    command->add_option("name", options->name, "The subscription")->required()->type_name("NAME");
  set->add_option("--metrics", options->metrics, "Prefixes of metric names, with commas between them; '*': all")
      ->required()
      ->type_name("PREFIXES");
  set->add_option("--match", options->match, "Only clients that match all of these, with commas between them")
      ->type_name("SELECTOR=REGEX");
  set->add_option("--interval-ms", options->interval_ms, "The time between two pushes of a client")
      ->transform(InUnits(Measure::kMilliseconds))
      ->default_val(telemetry::Request().interval.count())
      ->type_name("MS");
  AddExamples(app,
              {"chronikctl telemetry list", "chronikctl telemetry set producers --metrics org.apache.kafka.producer.",
               "chronikctl telemetry delete producers"});
}

}  // namespace chronik::ctl
