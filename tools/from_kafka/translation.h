// SPDX-License-Identifier: Apache-2.0
// Translates the settings of an Apache Kafka broker into chronik's. Pure: texts in, TOML and a report out.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace chronik::from_kafka {

struct Inputs {
  std::string properties_path;  // for messages; empty: there is no file
  std::string properties;
  std::map<std::string, std::string> environment;
  std::string host_name;         // advertised by a listener that names no host
  std::string default_data_dir;  // used without log.dirs; may be empty
  // The file with a listener's password is named by this prefix, the listener's name and ".password".
  std::string password_prefix = "/etc/chronik/";
};

enum class Outcome {
  kTranslated,
  kNeedless,
  kDiffers,  // not honoured, or not exactly; the broker may start
  kRefused,  // the broker must not start
};

struct Finding {
  Outcome outcome = Outcome::kTranslated;
  std::string subject;  // a variable, or a line of the file with its key
  std::string text;     // printable, and without secrets
};

struct Translation {
  bool refused() const;
  // One line for each finding, the most severe last. The needless settings share a line.
  std::vector<std::string> Report() const;

  bool has_broker_settings = false;  // false: no input is a known setting of Kafka's broker
  std::string toml;                  // empty if refused()
  int64_t node_id = 1;
  std::vector<Finding> findings;
  std::vector<std::string> kafka_directories;    // where Kafka would keep its data
  std::map<std::string, std::string> passwords;  // by the path that `toml` names for each
};

Translation Translate(const Inputs& inputs);

}  // namespace chronik::from_kafka
