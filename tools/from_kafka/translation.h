// SPDX-License-Identifier: Apache-2.0
// Translates the settings of an Apache Kafka broker into chronik's. Pure: texts in, TOML and a report out.
//
// A setting is applied, has no effect on any application, or stops the start. The rows of the schema say which key
// stands for which of Kafka's names, and kernel/config/keyless_settings.cc judges the rest.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace chronik::from_kafka {

// Where the TOML expects the files that come with it.
inline constexpr const char* kConfigDirectory = "/etc/chronik/";

inline constexpr const char* kNameAllBrokers =
    "list all brokers, and only them, in controller.quorum.voters as ID@HOST:PORT with a free port, or give all files "
    "of the cluster to `chronikctl config from-kafka`";

// The cluster that a broker has met in ZooKeeper.
struct Met {
  uint64_t id = 0;
  std::string voters;  // as controller.quorum.voters
};

struct Inputs {
  std::string properties_path;  // for messages; empty: there is no file
  std::string properties;
  std::map<std::string, std::string> environment;
  // For a listener that advertises no host; empty: not known. It is asked only then, because the DNS may be slow.
  std::function<std::string()> host_name;
  std::string default_data_dir;             // used without log.dirs; may be empty
  std::vector<std::string> overrides = {};  // KEY=VALUE, from kafka-server-start's --override
  std::string jaas_path = {};               // outranks the file that the environment names
  bool beside_kafka = false;                // Kafka keeps its directories
  std::string entropy = {};                 // for salts and secrets
  std::optional<Met> met = {};
  // For the files that settings name. Empty if one cannot be read.
  std::function<std::optional<std::string>(const std::string& path)> read_file = [](const std::string&) {
    return std::nullopt;
  };
};

// A setting's outcome. The report shows only its highest, in this order.
enum class Outcome : uint8_t {
  kIgnored,  // Kafka has no such setting either
  kNeedless,
  kTranslated,
  kRefused,  // the broker must not start
};

struct Finding {
  Outcome outcome = Outcome::kTranslated;
  std::string subject;  // a variable, or a line of the file with its key
  std::string text;     // printable, and without secrets
};

struct Translation {
  bool refused() const;
  // One line for each finding, the errors last. The ignored settings share a line, and so do the needless ones.
  std::vector<std::string> Report() const;

  bool has_broker_settings = false;  // false: no input is a known setting of Kafka's broker
  std::string toml;                  // empty if refused()
  int64_t node_id = 1;
  std::vector<Finding> findings;
  std::vector<std::string> kafka_directories;  // where Kafka would keep its data
  std::map<std::string, std::string> files;    // with secrets, by their names in kConfigDirectory
};

Translation Translate(const Inputs& inputs);

}  // namespace chronik::from_kafka
