// SPDX-License-Identifier: Apache-2.0
// chronik-launch: translates the settings of an Apache Kafka broker, reports on each, and becomes chronikd.
#include <sys/mman.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <format>
#include <fstream>
#include <iostream>
#include <iterator>
#include <system_error>

#include "kernel/base/ascii.h"
#include "kernel/config/node_value.h"
#include "tools/from_kafka/kafka_settings.h"
#include "tools/from_kafka/source.h"
#include "tools/from_kafka/storage_format.h"
#include "tools/launcher/kafka_data.h"
#include "tools/launcher/other_brokers.h"
#include "tools/launcher/ready_line.h"

namespace chronik::launcher {
namespace {

struct Options {
  std::string properties;
  std::string default_data_dir;
  std::string default_config;
  std::vector<std::string> overrides;
  bool format = false;
  std::vector<std::string> flags;
};

void Say(const std::string& line) { std::cerr << "chronik-launch: " + line + '\n'; }

// A file in memory that the broker inherits, so that the root may be read-only and no password reaches a disk.
std::string MemoryFile(const std::string& text) {
  const int file = ::memfd_create("chronik-launch", 0);
  if (file < 0 || ::write(file, text.data(), text.size()) != static_cast<ssize_t>(text.size()))
    throw std::system_error(errno, std::generic_category(), "cannot make a file in memory");
  return std::format("/proc/self/fd/{}", file);
}

std::string ConfigFile(const from_kafka::Translation& translation) {
  std::string toml = translation.toml;
  for (const auto& [name, content] : translation.files) {
    const std::string quoted = config::QuoteToml(from_kafka::kConfigDirectory + name);
    const std::string in_memory = config::QuoteToml(MemoryFile(content));
    for (size_t at = toml.find(quoted); at != std::string::npos; at = toml.find(quoted, at))
      toml.replace(at, quoted.size(), in_memory);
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
      {from_kafka::Outcome::kTranslated, "log.dirs",
       "broker.data_dir stays " + Printable(options.default_data_dir) + ", which has this node's data"});
}

std::vector<from_kafka::Finding> KafkaDataIn(const std::vector<std::string>& directories) {
  std::vector<from_kafka::Finding> findings;
  for (const std::string& directory : directories) {
    const auto marker = FindKafkaData(directory);
    if (!marker) continue;
    findings.push_back({from_kafka::Outcome::kRefused, Printable(marker->string()),
                        "this is Apache Kafka's data, which chronik cannot read and has not touched; "
                        "use an empty volume, and copy the topics with `chronikctl link`"});
  }
  return findings;
}

int Refuse(const std::string& why) {
  Say("error: " + why);
  return EX_CONFIG;
}

bool Save(const std::filesystem::path& path, const std::string& lines) {
  std::error_code ignored;
  std::filesystem::create_directories(path.parent_path(), ignored);
  return static_cast<bool>(std::ofstream(path) << lines << '\n' << std::flush);
}

// Leaves the arguments of `kafka-storage format` for the start, which may be in another container with the same volume.
int Format(const Options& options, const from_kafka::Inputs& inputs) {
  const auto format = from_kafka::ParseStorageFormat(options.flags, inputs.entropy);
  if (!format.ok()) return Refuse(format.error().message);
  const std::vector<std::string> directories = from_kafka::Translate(inputs).kafka_directories;
  if (directories.empty()) return Refuse("the settings name no log.dirs");
  if (const auto found = KafkaDataIn(directories); !found.empty())
    return Refuse(found.front().subject + ": " + found.front().text);
  const std::string path = directories.front() + from_kafka::kStorageFormatFile;
  ::umask(S_IRWXG | S_IRWXO);
  const bool saved = Save(path, chronik::Joined(from_kafka::ArgumentsOf(*format), "\n"));
  return saved ? 0 : Refuse("cannot write " + Printable(path));
}

// Gives `inputs` the cluster of a broker whose settings name a ZooKeeper. Only its first start waits for the others.
std::optional<Error> FindCluster(const Options& options, const from_kafka::Seeker& seeker, from_kafka::Inputs& inputs) {
  const std::vector<std::string> directories = from_kafka::Translate(inputs).kafka_directories;
  if (directories.empty() || !KafkaDataIn(directories).empty()) return std::nullopt;
  const std::string path = directories.front() + from_kafka::kVotersFile;
  std::string voters(Trim(inputs.read_file(path).value_or("")));
  if (!IdAmong(seeker, voters)) {
    // A node that has run without the file is a single one.
    if (voters.empty() && (HoldsNode(directories.front()) || HoldsNode(options.default_data_dir))) return std::nullopt;
    Say("looking for other brokers in ZooKeeper; they must reach this one at " + Printable(seeker.address.ToString()));
    const auto met = MeetOtherBrokers(seeker);
    if (!met.ok()) return met.error();
    if (!*met) return std::nullopt;
    voters = **met;
    if (!Save(path, voters)) return Error{ErrorCode::kConfig, "cannot write " + Printable(path)};
  }
  inputs.met = {IdAmong(seeker, voters).value_or(0), voters};
  KeepNotice(seeker, voters);
  return std::nullopt;
}

int Launch(Options options) {
  Result<from_kafka::Inputs> inputs = from_kafka::ReadInputs(options.properties);
  if (!inputs.ok()) return Refuse(inputs.error().message);
  inputs->default_data_dir = options.default_data_dir;
  inputs->overrides = options.overrides;
  if (options.format) return Format(options, *inputs);
  if (const auto seeker = from_kafka::SeekerOf(*inputs)) {
    if (const auto error = FindCluster(options, *seeker, *inputs))
      return Refuse(std::format("zookeeper.connect: {}. A single broker needs no zookeeper.connect; otherwise {}",
                                error->message, from_kafka::kNameAllBrokers));
  }
  from_kafka::Translation translation = from_kafka::Translate(*inputs);
  if (!translation.has_broker_settings && !options.default_config.empty())
    BecomeBroker(options.default_config, options.flags);
  KeepExistingNode(options, translation);
  std::ranges::move(KafkaDataIn(translation.kafka_directories), std::back_inserter(translation.findings));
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
  app.add_option("--override", options.overrides, "A setting of Kafka's that outranks all others")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  app.add_flag("--format", options.format,
               "Starts nothing, and keeps the arguments of `kafka-storage format`, after --");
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
  // The first process of a container gets no signal for which it has no handler.
  for (const int stop : {SIGINT, SIGTERM}) std::signal(stop, [](int signal) { ::_exit(128 + signal); });
  try {
    return chronik::launcher::Run(argc, argv);
  } catch (const std::exception& error) {
    std::println(std::cerr, "chronik-launch: error: {}", error.what());
    return EX_SOFTWARE;
  }
}
