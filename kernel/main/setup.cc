// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/setup.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>
#include <variant>

#include "kernel/archive/options.h"
#include "kernel/config/explain.h"
#include "kernel/config/hazards.h"
#include "kernel/config/loader.h"
#include "kernel/config/option.h"
#include "kernel/config/source.h"
#include "kernel/config/store_options.h"
#include "kernel/config/warnings.h"
#include "kernel/host/plugin_path.h"
#include "kernel/main/kafka_directory.h"
#include "kernel/main/resources.h"
#include "kernel/main/topic_config_service.h"
#include "kernel/security/principal_mapper.h"

namespace chronik::main {
namespace {

namespace fs = std::filesystem;

// Whether the configuration, as far as it is read, asks for a plugin of this kind.
bool IsWanted(config::Loader& loader, const config::PluginKind& kind) {
  if (!kind.only_in_cluster) return true;
  const auto enabled = loader.Peek("cluster.enabled");
  return enabled && std::get<bool>(*enabled);
}

// <prefix>/bin/chronikd finds <prefix>/lib/chronik/plugins.
std::string DefaultPluginDirectory() {
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  return (self.parent_path().parent_path() / "lib/chronik/plugins").string();
}

config::Inputs ReadAll(const config::CommandLine& command_line) {
  config::Inputs inputs = config::ReadInputs(command_line);
  inputs.defaults["broker.plugin_dir"] = DefaultPluginDirectory();
  if (command_line.trusts_environment) {
    inputs.allow_unknown_variables = true;  // a CI job has its own, such as CHRONIK_VERSION
    inputs.defaults.emplace("plugins.allow_ld_env", "true");
  }
  if (command_line.dev) {
    inputs.defaults.insert({
        {"admin.remote", "open"},
        {"broker.http_listen", "127.0.0.1:0"},
        {"broker.shards", "1"},
        {"groups.initial_rebalance_delay", "0s"},
        {"groups.offsets_topic_partitions", "1"},
        {"log.level", "warn"},
        {"plugins.allow_volatile_log_store", "true"},
        {"plugins.log_store.journal_file_size", "4MiB"},
        {"plugins.log_store.sync", "interval"},
        {"plugins.metrics_exporter.listen", "127.0.0.1:0"},
        {"transactions.state_topic_partitions", "1"},
    });
  }
  return inputs;
}

host::LoadRules Rules(config::Loader& loader, const config::CommandLine& command_line) {
  host::LoadRules rules;
  // The workspaces and tool caches of CI systems are often writable by all, or belong to another user.
  if (command_line.trusts_environment) rules.writers = host::Writers::kAnyone;
  if (const auto directory = loader.Peek("broker.plugin_dir"))
    rules.directory = fs::absolute(std::get<std::string>(*directory));
  if (const auto allowed = loader.Peek("plugins.allow_ld_env")) rules.allow_ld_env = std::get<bool>(*allowed);
  if (const auto required = loader.Peek("plugins.require_pin")) rules.require_pin = std::get<bool>(*required);
  if (const auto allowed = loader.Peek("plugins.allow_draft")) rules.allow_draft = std::get<bool>(*allowed);
  return rules;
}

Status AddOptions(config::Loader& loader, const std::string& kind, const std::string& name,
                  const host::LoadedPlugin& plugin) {
  std::vector<config::OptionSpec> specs;
  for (const host::PluginOption& option : plugin.options) {
    std::optional<std::string_view> default_text;
    if (!option.required) default_text = option.default_value;
    auto spec = config::MakePluginOption(kind, option.key, option.type, default_text, option.range, option.doc);
    if (!spec.ok())
      return Error{ErrorCode::kPlugin, plugin.path.string() + ": option '" + option.key + "': " + spec.error().message};
    specs.push_back(*std::move(spec));
  }
  return loader.schema().AddPluginOptions(kind, name, std::move(specs));
}

// Returns the plugins of the stores in their order, and adds those of the other lists to `by_section`.
std::vector<host::LoadedPluginPtr> LoadInstances(config::Loader& loader, const host::LoadRules& rules,
                                                 std::map<std::string, host::LoadedPluginPtr>& by_section) {
  std::vector<host::LoadedPluginPtr> stores;
  for (const config::ListedInstance& instance : loader.instances()) {
    const bool is_store = instance.list().section == config::kStoresSection;
    const std::string name = loader.PeekInstance(instance, "plugin");
    const auto loaded = host::LoadPlugin(rules, name, loader.PeekInstance(instance, "sha256"));
    Status usable = loaded.ok() ? (*loaded)->Offers(instance.kind->interface_id) : Status(loaded.error());
    if (usable.ok()) usable = AddOptions(loader, instance.kind->name, name, **loaded);
    if (!usable.ok()) {
      loader.RefuseInstance(instance, usable.error().message, host::PluginNames(rules.directory));
    } else if (is_store) {
      stores.push_back(*loaded);
    } else {
      by_section[instance.section()] = *loaded;
    }
  }
  return stores;
}

Status CheckDirectories(const config::Config& config, const config::Settings& settings) {
  std::map<std::string, std::string> keys = {{NormalDirectory(settings.broker.data_dir), "broker.data_dir"}};
  for (const config::StoreSettings& store : settings.stores) {
    const auto [first, added] = keys.emplace(NormalDirectory(store.directory), store.plugin.kind + ".directory");
    if (!added)
      return Error{ErrorCode::kConfig, store.plugin.kind + ".directory: " + first->first + " is also " + first->second};
  }
  return CheckOutsideOfKafka(config);
}

}  // namespace

Result<Setup> SetUp(const config::CommandLine& command_line, const config::Schema& schema) {
  config::Loader loader(ReadAll(command_line), schema);
  const host::LoadRules rules = Rules(loader, command_line);
  std::map<std::string, host::LoadedPluginPtr> plugins;
  for (const config::PluginKind& row : schema.kinds()) {
    if (!row.has_section()) continue;
    const std::string& kind = row.name;
    const std::string name = loader.PluginName(kind);
    if (name.empty() || !IsWanted(loader, row)) continue;
    const auto pin = loader.Peek("plugins." + kind + ".sha256");
    if (!pin) continue;  // Finish says what is wrong with it
    const auto loaded = host::LoadPlugin(rules, name, std::get<std::string>(*pin));
    Status usable = loaded.ok() ? (*loaded)->Offers(row.interface_id) : Status(loaded.error());
    if (usable.ok()) usable = AddOptions(loader, kind, name, **loaded);
    if (!usable.ok()) {
      loader.RefusePlugin(kind, usable.error().message, host::PluginNames(rules.directory));
      continue;
    }
    plugins[kind] = *loaded;
  }
  std::vector<host::LoadedPluginPtr> store_plugins = LoadInstances(loader, rules, plugins);
  auto config = loader.Finish();
  if (!config.ok()) return config.error();
  config::Settings settings = config::MakeSettings(*config);
  CHRONIK_RETURN_IF_ERROR(CheckDirectories(*config, settings));
  if (command_line.dev && !settings.stores.empty())
    return Error{ErrorCode::kConfig, "stores: --dev keeps no data, so it cannot use their directories"};
  if (command_line.dev && settings.cluster.enabled)
    return Error{ErrorCode::kConfig,
                 "cluster.enabled: with --dev this node would replace a member, and then delete its data"};
  if (!plugins.contains("log_store"))
    return Error{ErrorCode::kConfig, "plugins.log_store.plugin: a broker needs a log store"};
  if (settings.cluster.enabled && !plugins.contains("transport"))
    return Error{ErrorCode::kConfig, "plugins.transport.plugin: a node of a cluster needs a transport"};
  const bool needs_discovery = settings.cluster.discovered || settings.cluster.peers.empty();
  if (settings.cluster.enabled && needs_discovery && !plugins.contains("discovery"))
    return Error{ErrorCode::kConfig, "plugins.discovery.plugin: this cluster.discovery.mode needs a discovery"};
  if (const auto mapper = security::PrincipalMapper::Parse(settings.security.principal_mapping_rules); !mapper.ok())
    return Error{ErrorCode::kConfig, "security.principal_mapping_rules: " + mapper.error().message};
  if (config->Read<archive::Options>().keep_deleted > Duration(0) && !plugins.contains("snapshot_sink"))
    return Error{ErrorCode::kConfig,
                 "archive.keep_deleted needs an archive, and plugins.snapshot_sink.plugin is not set"};
  if (command_line.restore_skips_damage && !command_line.restore)
    return Error{ErrorCode::kConfig, "--restore-skip-damaged needs --restore or --restore-from"};
  if (command_line.restore && !plugins.contains("snapshot_sink"))
    return Error{ErrorCode::kConfig, "plugins.snapshot_sink.plugin: --restore needs the sink that holds the archive"};
  std::vector<std::string> warnings = config::Warnings(*config);
  warnings.insert(warnings.end(), loader.warnings().begin(), loader.warnings().end());
  std::vector<std::string> hazards = loader.hazards();
  std::ranges::move(config::Hazards(*config), std::back_inserter(hazards));
  // Only the metadata shows whether a node with data is new to its datacenter, so that node is refused later.
  std::error_code unreadable;
  if (const config::DatacenterSettings& datacenters = settings.cluster.datacenters;
      datacenters.enabled() && !datacenters.mode_is_named &&
      !std::filesystem::exists(std::filesystem::path(settings.broker.data_dir) / "identity.json", unreadable) &&
      !unreadable)
    hazards.emplace_back(config::kModeIsNotNamed);
  return Setup{schema,
               *std::move(config),
               std::move(settings),
               std::move(plugins),
               command_line.highest_cluster_version,
               command_line.restore,
               command_line.restore_skips_damage,
               std::move(store_plugins),
               rules,
               std::move(warnings),
               std::move(hazards),
               command_line.apply};
}

host::OptionValues ToOptionValues(const config::PluginSettings& settings) {
  host::OptionValues out;
  for (const config::PluginSettings::OptionValue& option : settings.options) {
    if (const auto* flag = std::get_if<bool>(&option.value)) {
      out[option.key] = int64_t{*flag ? 1 : 0};
    } else if (const auto* number = std::get_if<int64_t>(&option.value)) {
      out[option.key] = *number;
    } else if (const auto* real = std::get_if<double>(&option.value)) {
      out[option.key] = *real;
    } else if (const auto* text = std::get_if<std::string>(&option.value)) {
      out[option.key] = *text;
    }
  }
  return out;
}

host::InstanceSettings InstanceOf(const config::Settings& all, const config::PluginSettings& settings) {
  host::InstanceSettings out;
  out.kind = settings.kind;
  out.options = ToOptionValues(settings);
  out.data_dir = fs::path(all.broker.data_dir) / settings.kind;
  const Resources resources = PlanResources(all.broker, ThisMachine(), 1 + all.stores.size());
  out.memory_budget_bytes =
      settings.kind == "log_store" ? resources.log_store_bytes / (1 + all.stores.size()) : resources.budget_bytes;
  out.topic_configs = &TopicConfigService();
  return out;
}

host::InstanceSettings InstanceOf(const Setup& setup, const std::string& name) {
  host::InstanceSettings out = InstanceOf(setup.settings, setup.settings.Plugin(name));
  const config::PluginKind& kind = KindOf(setup, name);
  if (kind.list && name != kind.name) out.metric_labels = {{kind.list->noun, name.substr(name.find('.') + 1)}};
  return out;
}

const config::PluginKind& KindOf(const Setup& setup, const std::string& name) {
  const config::PluginKind* kind = setup.schema.FindKind(name);
  if (kind == nullptr) kind = setup.schema.FindKindOfList(name.substr(0, name.find('.')));
  CHRONIK_CHECK(kind != nullptr) << "no kind of plugin is named " << name;
  return *kind;
}

host::InstanceSettings InstanceOf(const config::Settings& all, const config::StoreSettings& store) {
  return {.kind = store.plugin.kind,
          .options = ToOptionValues(store.plugin),
          .data_dir = fs::path(store.directory) / "log_store",
          .memory_budget_bytes = InstanceOf(all, all.log_store).memory_budget_bytes,
          .make_data_dir = false,
          .metric_labels = {{"store", store.name}}};
}

std::string NormalDirectory(const std::string& directory) {
  return (fs::absolute(directory) / "").lexically_normal().parent_path().string();
}

Result<std::string> ListPlugins(const config::CommandLine& command_line, const config::Schema& schema) {
  config::Loader loader(ReadAll(command_line), schema);
  const host::LoadRules rules = Rules(loader, command_line);
  const auto listed = host::ListPlugins(rules);
  if (!listed.ok()) return listed.error();
  std::ostringstream out;
  std::string refused;
  for (const host::ListedPlugin& plugin : *listed) {
    if (!plugin.plugin.ok()) {
      refused += (refused.empty() ? "" : "\n") + plugin.plugin.error().message;
      continue;
    }
    const host::LoadedPlugin& p = **plugin.plugin;
    out << p.path.string() << "\n  id " << p.id << ", version " << p.version << ", built with " << p.built_with
        << "\n  sha256 " << plugin.sha256 << "\n";
    for (const host::PluginInterface& i : p.interfaces) {
      out << "  interface " << i.id << ", table of " << i.size << " bytes"
          << (i.known ? "" : " (not spoken by this broker)") << "\n";
    }
  }
  if (!refused.empty()) return Error{ErrorCode::kPlugin, out.str() + refused};
  return out.str();
}

Result<std::string> GenerateManual(const config::CommandLine& command_line, const config::Schema& schema) {
  config::Loader loader(ReadAll(command_line), schema);
  const auto listed = host::ListPlugins(Rules(loader, command_line));
  if (!listed.ok()) return listed.error();
  for (const host::ListedPlugin& plugin : *listed) {
    if (!plugin.plugin.ok()) return plugin.plugin.error();
    for (const config::PluginKind& kind : schema.kinds()) {
      if (!kind.has_section() || !(*plugin.plugin)->Offers(kind.interface_id).ok()) continue;
      CHRONIK_RETURN_IF_ERROR(AddOptions(loader, kind.name, plugin.name, **plugin.plugin));
    }
  }
  return config::GenerateManual(loader.schema());
}

}  // namespace chronik::main
