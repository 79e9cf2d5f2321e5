// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/config_commands.h"

#include <algorithm>
#include <iostream>
#include <memory>

#include "kernel/base/ascii.h"
#include "kernel/metadata/dynamic_config.h"
#include "tools/ctl/configs.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct ConfigCommand {
  ConfigOwner owner = ConfigOwner::kBroker;
  std::string group;
  std::vector<std::string> words;
  bool all = false;
  bool validate_only = false;

  std::string OwnerName(const Globals& globals) const {
    return globals.broker != 0 ? std::to_string(globals.broker) : group;
  }
};

// A command of the Kafka protocol that takes --broker.
CLI::App* BrokerCommand(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                        const Action& run) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees the copy of `run`
  return PlainCommand(parent, name, what, line, [run](Line& l) {
    l.globals.client = ChooseClientConfig(l.globals, l.client_config, l.profile);
    if (l.globals.broker != 0) l.globals = KafkaCluster(l.globals).At(l.globals.broker);
    return run(l);
  });
}

// A node's own value comes before that of all brokers.
void NoteOwnValues(const Globals& globals, const std::function<bool(const std::string&)>& concerns) {
  const KafkaCluster cluster(globals);
  for (const int32_t node : cluster.Brokers()) {
    const std::string name = std::to_string(node);
    try {
      const auto described = DescribeConfigs(cluster.At(node), ConfigOwner::kBroker, {name});
      for (const auto& config : described.at(name)) {
        if (ConfigOrigin(config.config_source) == "broker" && concerns(config.name))
          std::println(std::cerr, "chronikctl: note: node {} keeps its own {}", name,
                       Text(config.name + "=" + config.value.value_or("")));
      }
    } catch (const Failure& failure) {
      std::println(std::cerr, "chronikctl: note: the own configs of node {} are unknown: {}", name, failure.what());
    }
  }
}

int ShowConfigs(const Globals& globals, const ConfigCommand& command) {
  const std::string name = command.OwnerName(globals);
  if (command.all && name.empty())
    throw Failure(kUsage, "--all needs --broker NODE, because each broker has its own file");
  Json::Value out;
  out["configs"] = Json::Value(Json::objectValue);
  Table table({"CONFIG", "VALUE", "FROM"});
  const auto described = DescribeConfigs(globals, command.owner, {name});
  for (const auto& config : described.at(name)) {
    const std::string origin = ConfigOrigin(config.config_source);
    if (!command.all && (origin == "default" || origin == "file")) continue;
    Json::Value& one = out["configs"][config.name];
    one["value"] = config.value ? Json::Value(*config.value) : Json::Value();
    one["from"] = origin;
    table.Add({config.name, Text(one["value"]), origin});
  }
  if (name.empty()) NoteOwnValues(globals, [](const std::string&) { return true; });
  return PrintOutcome(globals, out, table);
}

int ChangeConfigs(const Globals& globals, const ConfigCommand& command, const ConfigChanges& changes) {
  const std::string name = command.OwnerName(globals);
  // As in Kafka, a broker deletes an unknown key without an error.
  for (const auto& [key, value] : changes) {
    if (!value && command.owner == ConfigOwner::kBroker &&
        std::ranges::count(metadata::DynamicBrokerConfigKeys(), key, &metadata::ConfigKey::name) == 0)
      throw Failure(kUsage, "'" + Text(key) + "' is no broker config that changes while it runs");
  }
  if (command.owner == ConfigOwner::kGroup) RefuseUnknownGroupConfigs(globals, name, changes);
  AlterConfigs(globals, command.owner, name, changes, command.validate_only);
  if (name.empty()) NoteOwnValues(globals, [&changes](const std::string& key) { return changes.contains(key); });
  Json::Value out;
  out[command.validate_only ? "valid" : "changed"] = true;
  const std::string subject =
      name.empty() ? "all brokers" : (command.owner == ConfigOwner::kGroup ? "group " : "node ") + name;
  return PrintOutcome(globals, out, subject + (command.validate_only ? ": the change is valid" : " changed"));
}

void AddConfigCommands(CLI::App* parent, const LinePtr& line, ConfigOwner owner, const std::string& whose) {
  const auto command = std::make_shared<ConfigCommand>();
  command->owner = owner;
  CLI::App* configs = Group(parent, "config", "Configs of " + whose);
  const auto add = [&](const std::string& name, const std::string& what, const Action& run) {
    if (owner == ConfigOwner::kBroker) return BrokerCommand(configs, name, what + whose, line, run);
    CLI::App* added = Command(configs, name, what + whose, line, run);
    added->add_option("name", command->group, "The group, which need not exist yet")->required()->type_name("NAME");
    return added;
  };
  CLI::App* get = add("get", "Shows the configs that are set for ",
                      [command](Line& l) { return ShowConfigs(l.globals, *command); });
  CLI::App* set = add("set", "Sets configs of ", [command](Line& l) {
    return ChangeConfigs(l.globals, *command, ParseConfigChanges(command->words));
  });
  CLI::App* remove = add("delete", "Resets configs of ", [command](Line& l) {
    ConfigChanges changes;
    for (const std::string& key : command->words) changes[key] = std::nullopt;
    return ChangeConfigs(l.globals, *command, changes);
  });
  get->add_flag("--all", command->all, "The defaults too");
  set->add_option("configs", command->words, "One or more")->required()->type_name("KEY=VALUE");
  remove->add_option("configs", command->words, "One or more")->required()->type_name("KEY");
  for (CLI::App* each : {set, remove})
    each->add_flag("--validate-only", command->validate_only, "Only checks the change");
}

int BrokerLogLevel(const Globals& globals, std::string level) {
  level = ToUpper(level);
  const KafkaCluster cluster(globals);
  Json::Value out;
  Table table({"NODE", "LEVEL"});
  for (const int32_t node : globals.broker != 0 ? std::vector{globals.broker} : cluster.Brokers()) {
    const std::string name = std::to_string(node);
    if (!level.empty()) AlterConfigs(cluster.At(node), ConfigOwner::kLogger, name, {{"root", level}});
    const auto described = DescribeConfigs(cluster.At(node), ConfigOwner::kLogger, {name});
    Json::Value& one = out["brokers"].append(Json::Value());
    one["node"] = node;
    one["level"] = ToLower(described.at(name).at(0).value.value_or(""));
    table.Add({name, Text(one["level"])});
  }
  return PrintOutcome(globals, out, table);
}

}  // namespace

void AddBrokerConfigs(CLI::App* app, const LinePtr& line) {
  CLI::App* brokers = Group(app, "broker", "The brokers, and their settings that change without a restart");
  AdminCommand(brokers, "list", "Lists the brokers, as `cluster members` does", line,
               [](Line& l) { return ClusterMembers(l.globals); });
  AddConfigCommands(brokers, line, ConfigOwner::kBroker, "all brokers, or the one of --broker");
  const auto level = std::make_shared<std::string>();
  BrokerCommand(brokers, "log-level", "Shows or sets the log level of all live brokers, or the one of --broker", line,
                [level](Line& l) { return BrokerLogLevel(l.globals, *level); })
      ->add_option("level", *level, "debug, info, warn or error; it lasts until a restart")
      ->type_name("LEVEL");
}

void AddGroupConfigs(CLI::App* groups, const LinePtr& line) {
  AddConfigCommands(groups, line, ConfigOwner::kGroup, "a group");
}

}  // namespace chronik::ctl
