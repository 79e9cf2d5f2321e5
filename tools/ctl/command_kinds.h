// SPDX-License-Identifier: Apache-2.0
// The kinds of commands, and the options that several have.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "tools/ctl/line.h"
#include "tools/ctl/profile.h"
#include "tools/ctl/quantities.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {

using Action = std::function<int(Line&)>;

// A command that needs no client settings.
inline CLI::App* PlainCommand(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                              const Action& run) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees the copy of `run`
  return parent->add_subcommand(name, what)->callback([line, run] { *line->run = [line, run] { return run(*line); }; });
}

// A command that speaks the Kafka protocol. `prepare` runs before the global options are read.
inline CLI::App* Command(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                         const Action& run, void (*prepare)(Line&) = nullptr) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees the copy of `run`
  return PlainCommand(parent, name, what, line, [run, prepare](Line& l) {
    if (prepare != nullptr) prepare(l);
    if (l.globals.broker != 0) throw Failure(kUsage, "this command finds its brokers itself, and takes no --broker");
    l.globals.client = ChooseClientConfig(l.globals, l.client_config, l.profile);
    return run(l);
  });
}

inline constexpr bool kOneBroker = true;

// A command of the admin API.
inline CLI::App* AdminCommand(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                              const Action& run, bool one_broker = false) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees the copy of `run`
  return PlainCommand(parent, name, what, line, [run, one_broker](Line& l) {
    l.globals.client = ChooseClientConfig(l.globals, l.client_config, l.profile);
    ChooseAdminRoute(l.globals, one_broker);
    return run(l);
  });
}

// A command that reads files and asks no broker.
inline CLI::App* LocalCommand(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                              const Action& run) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees the copy of `run`
  return PlainCommand(parent, name, what, line, [run](Line& l) {
    if (l.globals.broker != 0 || !l.profile.empty())
      throw Failure(kUsage, "this command reads local files, and takes no --broker or --profile");
    if (l.globals.empty_options.contains("--data-dir") && l.globals.configs.empty())
      throw Failure(kUsage, "--data-dir must not be empty, unless --config names the broker");
    if (!l.globals.bootstrap.empty())
      std::println(std::cerr, "chronikctl: this command reads local files, not --bootstrap");
    return run(l);
  });
}

inline CLI::App* Group(CLI::App* app, const std::string& name, const std::string& what) {
  CLI::App* group = app->add_subcommand(name, what);
  group->require_subcommand(1);
  return group;
}

// Lists `command`, which was added after it, before the one named `successor` in the help and the manual.
inline void ListBefore(const std::string& successor, CLI::App* command) {
  CLI::App* const parent = command->get_parent();
  bool reached = false;
  for (CLI::App* const other : parent->get_subcommands([](const CLI::App*) { return true; })) {
    reached = reached || other->get_name() == successor;
    if (!reached || other == command) continue;
    const CLI::App_p moved = parent->get_subcommand_ptr(other);
    parent->remove_subcommand(other);
    parent->add_subcommand(moved);
  }
}

// For Option::transform: lets a number be given as a duration or a size.
inline CLI::Validator InUnits(Measure measure) {
  const auto convert = [measure](std::string& text) {
    try {
      if (int64_t number = 0; !CLI::detail::lexical_cast(text, number)) text = PlainNumber(text, measure);
      return std::string();
    } catch (const Failure& failure) {
      return std::string(failure.what());
    }
  };
  return {convert, ""};
}

inline void AddWaiting(CLI::App* command, Waiting* waiting, const std::string& until) {
  command->add_flag("--wait", waiting->wait, "Waits until " + until + "; progress goes to standard error");
  command
      ->add_option("--within", waiting->within_s, "How long --wait waits, such as 600 or 10m; exit code 5 after that")
      ->transform(InUnits(Measure::kSeconds))
      ->check(CLI::Range(1, 7 * 24 * 3600))
      ->default_val(600)
      ->type_name("SECONDS");
}

inline void AddPartitionFilter(CLI::App* command, CLI::Option* topic, std::vector<int32_t>* partitions) {
  command->add_option("--partition", *partitions, "Only this partition of the topic; may be repeated")
      ->check(CLI::NonNegativeNumber)
      ->needs(topic)
      ->allow_extra_args(false)
      ->type_name("N");
}

// Topics, groups, messages and quotas.
void AddDataCommands(CLI::App* app, const LinePtr& line);
void AddMessageCommands(CLI::App* app, const LinePtr& line);
// Defined in features/commands.cc.
void AddFeatureCommands(CLI::App* app, const LinePtr& line);

}  // namespace chronik::ctl
