// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/from_kafka.h"

#include <iostream>

#include "tools/ctl/output.h"
#include "tools/from_kafka/source.h"

namespace chronik::ctl {
namespace {

int PrintTranslation(const Globals& globals, const std::string& properties) {
  const Result<from_kafka::Inputs> inputs = from_kafka::ReadInputs(properties);
  if (!inputs.ok()) throw Failure(kUsage, inputs.error().message);
  const from_kafka::Translation translation = from_kafka::Translate(*inputs);
  if (!translation.has_broker_settings)
    throw Failure(kUsage, "no KAFKA_* variable is a setting of Kafka's broker; name a server.properties");
  std::vector<std::string> report = translation.Report();
  for (const auto& [path, password] : translation.passwords) {
    if (!translation.refused()) report.push_back("warning: write the password of the listener's keystore to " + path);
  }
  Json::Value out;
  out["toml"] = translation.toml;
  out["report"] = Json::Value(Json::arrayValue);
  for (const std::string& text : report) {
    out["report"].append(text);
    if (!globals.json()) std::cerr << text << '\n';
  }
  if (globals.json()) {
    PrintJson(out);
  } else {
    std::cout << translation.toml;
  }
  return translation.refused() ? kFailed : kOk;
}

}  // namespace

void AddFromKafka(CLI::App* configs, const LinePtr& line) {
  const auto run = [configs](Line& l) {
    return PrintTranslation(l.globals, configs->get_subcommand("from-kafka")->get_option("file")->as<std::string>());
  };
  LocalCommand(configs, "from-kafka",
               "Prints the settings of a Kafka broker as TOML, and a report on each to standard error", line, run)
      ->add_option("file", "Kafka's server.properties; KAFKA_* and KAFKA_CFG_* variables override it")
      ->type_name("FILE");
}

}  // namespace chronik::ctl
