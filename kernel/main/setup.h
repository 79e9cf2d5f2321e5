// SPDX-License-Identifier: Apache-2.0
// From the command line to a checked configuration with its plugins loaded: everything that can be refused before
// anything starts.
#pragma once

#include <map>
#include <string>

#include "kernel/base/result.h"
#include "kernel/config/config.h"
#include "kernel/config/flags.h"
#include "kernel/config/schema.h"
#include "kernel/config/settings.h"
#include "kernel/host/plugin_instance.h"
#include "kernel/host/plugin_loader.h"

namespace chronik::main {

struct Setup {
  config::Schema schema;
  config::Config config;
  config::Settings settings;
  std::map<std::string, host::LoadedPluginPtr> plugins;  // by kind, or by section; absent: disabled
  std::optional<uint16_t> highest_cluster_version = {};  // --version-compat
  std::optional<std::string> restore = {};               // see CommandLine
  bool restore_skips_damage = false;
  std::vector<host::LoadedPluginPtr> store_plugins = {};  // by settings.stores
  host::LoadRules rules = {};                             // for a plugin that is loaded on demand
  std::vector<std::string> warnings = {};
  std::vector<std::string> hazards = {};  // a node does not start with any
  std::optional<std::string> apply = {};  // see CommandLine
};

// Reads files and environment, loads the plugins they name, checks all of it. The error holds every problem, one a
// line.
Result<Setup> SetUp(const config::CommandLine& command_line, const config::Schema& schema);

// As the plugin's config service wants them.
host::OptionValues ToOptionValues(const config::PluginSettings& settings);
// An instance as a broker makes it, with a data directory of its own below broker.data_dir.
host::InstanceSettings InstanceOf(const config::Settings& all, const config::PluginSettings& settings);
// Likewise by its name in Setup::plugins, which is its kind or, in a list, its section.
host::InstanceSettings InstanceOf(const Setup& setup, const std::string& name);
const config::PluginKind& KindOf(const Setup& setup, const std::string& name);

host::InstanceSettings InstanceOf(const config::Settings& all, const config::StoreSettings& store);
// Absolute, and without a final slash.
std::string NormalDirectory(const std::string& directory);

// The output of --list-plugins for the directory that the configuration names.
Result<std::string> ListPlugins(const config::CommandLine& command_line, const config::Schema& schema);
// docs/configuration.md, with the options of every plugin in the directory.
Result<std::string> GenerateManual(const config::CommandLine& command_line, const config::Schema& schema);

}  // namespace chronik::main
