// SPDX-License-Identifier: Apache-2.0
// chronik-launch: translates the settings of an Apache Kafka broker, reports on each, and becomes chronikd.
#include <sys/mman.h>
#include <sysexits.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "kernel/config/node_value.h"
#include "tools/from_kafka/kafka_settings.h"
#include "tools/from_kafka/source.h"
#include "tools/launcher/kafka_data.h"
#include "tools/launcher/ready_line.h"

namespace chronik::launcher {
namespace {

struct Options {
  std::string properties;
  std::string default_data_dir;
  std::string default_config;
  std::vector<std::string> flags;
};

void Say(const std::string& line) { std::cerr << "chronik-launch: " + line + '\n'; }

// A file in memory that the broker inherits, so that the root may be read-only and no password reaches a disk.
std::string MemoryFile(const std::string& text) {
  const int file = ::memfd_create("chronik-launch", 0);
  if (file < 0 || ::write(file, text.data(), text.size()) != static_cast<ssize_t>(text.size()))
    throw std::system_error(errno, std::generic_category(), "cannot make a file in memory");
  return "/proc/self/fd/" + std::to_string(file);
}

std::string ConfigFile(const from_kafka::Translation& translation) {
  std::string toml = translation.toml;
  for (const auto& [path, password] : translation.passwords) {
    const std::string quoted = config::QuoteToml(path);
    toml.replace(toml.find(quoted), quoted.size(), config::QuoteToml(MemoryFile(password)));
  }
  return MemoryFile(toml);
}

[[noreturn]] void BecomeBroker(const std::string& config_file, std::vector<std::string> words) {
  const std::string program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("chronikd");
  if (!config_file.empty()) words.insert(words.begin(), {"--config", config_file});
  words.insert(words.begin(), "chronikd");
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  ::execv(program.c_str(), arguments.data());
  throw std::system_error(errno, std::generic_category(), "cannot run " + program);
}

bool HoldsNode(const std::filesystem::path& directory) {
  std::error_code ignored;
  return !directory.empty() && std::filesystem::exists(directory / "identity.json", ignored);
}

// A node that ran before log.dirs was set, or translated, would otherwise start empty, and its topics would seem lost.
void KeepExistingNode(Options& options, from_kafka::Translation& translation) {
  if (!HoldsNode(options.default_data_dir) || translation.kafka_directories.empty() ||
      HoldsNode(translation.kafka_directories.front()))
    return;
  options.flags.insert(options.flags.begin(), {"--data-dir", options.default_data_dir});
  translation.findings.push_back(
      {from_kafka::Outcome::kDiffers, "log.dirs",
       "is not applied: this node's data is in " + from_kafka::Printable(options.default_data_dir)});
}

int Launch(Options options) {
  Result<from_kafka::Inputs> inputs = from_kafka::ReadInputs(options.properties);
  if (!inputs.ok()) {
    Say("error: " + inputs.error().message);
    return EX_CONFIG;
  }
  inputs->default_data_dir = options.default_data_dir;
  from_kafka::Translation translation = from_kafka::Translate(*inputs);
  if (!translation.has_broker_settings && !options.default_config.empty())
    BecomeBroker(options.default_config, options.flags);
  KeepExistingNode(options, translation);
  for (const std::string& directory : translation.kafka_directories) {
    const auto marker = FindKafkaData(directory);
    if (!marker) continue;
    translation.findings.push_back({from_kafka::Outcome::kRefused, from_kafka::Printable(marker->string()),
                                    "this is Apache Kafka's data, which chronik cannot read and has not touched; "
                                    "use an empty volume, and copy the topics with `chronikctl link`"});
  }
  for (const std::string& line : translation.Report()) Say(line);
  if (translation.refused()) return EX_CONFIG;
  // The broker refuses Kafka's variables, which are translated by now.
  for (const auto& [name, value] : inputs->environment) {
    if (name.starts_with("KAFKA_")) ::unsetenv(name.c_str());
  }
  PrintReadyLineLater(translation.node_id);
  BecomeBroker(ConfigFile(translation), options.flags);
}

int Run(int argc, char** argv) {
  Options options;
  CLI::App app("Starts chronikd with the settings of an Apache Kafka broker: a file, KAFKA_* and KAFKA_CFG_*.",
               "chronik-launch");
  app.add_option("--properties", options.properties, "Kafka's server.properties; variables override it")
      ->type_name("FILE");
  app.add_option("--default-data-dir", options.default_data_dir, "The data directory without log.dirs")
      ->type_name("DIR");
  app.add_option("--default-config", options.default_config,
                 "The broker's configuration without any setting of Kafka's")
      ->type_name("FILE");
  app.add_option("flags", options.flags, "Flags of chronikd, after --")->type_name("FLAG");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : EX_USAGE;
  }
  return Launch(options);
}

}  // namespace
}  // namespace chronik::launcher

int main(int argc, char** argv) {
  try {
    return chronik::launcher::Run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "chronik-launch: error: " << error.what() << '\n';
    return EX_SOFTWARE;
  }
}
