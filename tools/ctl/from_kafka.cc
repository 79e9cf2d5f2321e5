// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/from_kafka.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <format>
#include <fstream>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/printable.h"
#include "tools/ctl/output.h"
#include "tools/from_kafka/source.h"
#include "tools/from_kafka/whole_cluster.h"

namespace chronik::ctl {
namespace {

struct FromKafkaOptions {
  std::vector<std::string> files;
  std::string out;
  std::string host;
  std::string jaas;
};

from_kafka::Inputs KafkaInputsOf(const FromKafkaOptions& options, const std::string& file) {
  Result<from_kafka::Inputs> inputs = from_kafka::ReadInputs(file);
  if (!inputs.ok()) throw Failure(kUsage, inputs.error().message);
  // Variables are those of one broker.
  if (options.files.size() > 1) inputs->environment.clear();
  inputs->host_name = [host = options.host] { return host; };
  inputs->jaas_path = options.jaas;
  inputs->beside_kafka = true;
  return *std::move(inputs);
}

std::vector<from_kafka::Translation> TranslateKafkaFiles(const FromKafkaOptions& options) {
  if (options.files.size() <= 1) {
    from_kafka::Translation one =
        from_kafka::Translate(KafkaInputsOf(options, options.files.empty() ? "" : options.files.front()));
    if (!one.has_broker_settings)
      throw Failure(kUsage, "no KAFKA_* variable is a setting of Kafka's broker; name a server.properties");
    if (options.out.empty() && !one.files.empty())
      one.findings.push_back(
          {from_kafka::Outcome::kRefused, "--out", "is needed, because files with secrets go with the TOML"});
    return {std::move(one)};
  }
  if (options.out.empty()) throw Failure(kUsage, "several files need --out");
  if (!options.host.empty()) throw Failure(kUsage, "--host is for a single file");
  std::vector<from_kafka::Inputs> files;
  files.reserve(options.files.size());
  for (const std::string& file : options.files) files.push_back(KafkaInputsOf(options, file));
  return from_kafka::TranslateWholeCluster(files);
}

// Returns the folder.
std::string WriteNodeFolder(const std::filesystem::path& out, from_kafka::Translation node) {
  const std::filesystem::path folder = out / (std::format("node-{}", node.node_id));
  ::umask(S_IRWXG | S_IRWXO);
  std::filesystem::create_directories(folder);
  node.files["chronik.toml"] = node.toml;
  for (const auto& [name, content] : node.files) {
    if (!(std::ofstream(folder / name) << content << std::flush))
      throw Failure(kFailed, "cannot write " + Printable((folder / name).string()));
  }
  return folder.string();
}

int TranslateKafka(const Globals& globals, const FromKafkaOptions& options) {
  if (!options.out.empty() && std::filesystem::exists(options.out) && !std::filesystem::is_empty(options.out))
    throw Failure(kUsage, Printable(options.out) + " is not empty");
  const std::vector<from_kafka::Translation> nodes = TranslateKafkaFiles(options);
  const bool refused = std::ranges::any_of(nodes, &from_kafka::Translation::refused);
  Json::Value out;
  out["report"] = Json::Value(Json::arrayValue);
  std::string text = refused || !options.out.empty() ? "" : nodes.front().toml;
  if (options.out.empty()) out["toml"] = text;
  for (const from_kafka::Translation& node : nodes) {
    for (const std::string& line : node.Report()) {
      out["report"].append(line);
      if (!globals.json()) std::println(std::cerr, "{}", line);
    }
    if (refused || options.out.empty() || node.toml.empty()) continue;
    const std::string folder = WriteNodeFolder(options.out, node);
    out["folders"].append(folder);
    text += std::format("wrote {}, whose files belong in that node's {}\n", Printable(folder),
                        from_kafka::kConfigDirectory);
  }
  if (globals.json()) {
    PrintJson(out);
  } else {
    std::cout << text;
  }
  return refused ? kFailed : kOk;
}

}  // namespace

void AddFromKafka(CLI::App* configs, const LinePtr& line) {
  const auto options = std::make_shared<FromKafkaOptions>();
  CLI::App* const command =
      LocalCommand(configs, "from-kafka",
                   "Translates the settings of a Kafka broker or cluster, with a report on each to standard error",
                   line, [options](Line& l) { return TranslateKafka(l.globals, *options); });
  command
      ->add_option("file", options->files,
                   "Kafka's server.properties, which KAFKA_* and KAFKA_CFG_* variables override; or those of all its "
                   "brokers and controllers")
      ->type_name("FILE");
  command
      ->add_option("--out", options->out, "A new folder, which gets one for each node; without it the TOML is printed")
      ->type_name("DIR");
  command->add_option("--host", options->host, "The name of the broker's machine, for listeners that advertise none")
      ->type_name("NAME");
  command->add_option("--jaas", options->jaas, "The brokers' JAAS file, with the users of PLAIN")->type_name("FILE");
}

}  // namespace chronik::ctl
