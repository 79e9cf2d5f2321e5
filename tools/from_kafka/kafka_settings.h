// SPDX-License-Identifier: Apache-2.0
// The settings of server.properties, KAFKA_* and KAFKA_CFG_* under Kafka's names. Each is taken once, so that those
// that nothing has translated remain to be reported.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

struct Setting {
  std::string name;   // "num.partitions"
  std::string value;  // not empty
  std::string where;  // "KAFKA_NUM_PARTITIONS", or "server.properties:3: num.partitions"
};

class KafkaSettings {
 public:
  // Lines that cannot be read, and settings that others override, are added to `findings`.
  KafkaSettings(const Inputs& inputs, std::vector<Finding>& findings);

  const Setting* Find(const std::string& name) const;  // also one that was taken
  const Setting* Take(const std::string& name);
  std::vector<const Setting*> Remaining() const;

 private:
  void ReadProperties(const Inputs& inputs, std::vector<Finding>& findings);
  void Add(const std::string& name, std::string_view value, const std::string& where, std::vector<Finding>& findings);

  std::map<std::string, Setting> settings_;
  std::set<std::string> taken_;
};

// The items of a list, trimmed, without empty ones.
std::vector<std::string> Items(std::string_view list, char separator = ',');
std::optional<int64_t> WholeNumber(std::string_view text);
// The text with all but printable ASCII escaped, so that it cannot forge a line or steer a terminal.
std::string Printable(std::string_view text);
inline std::string Quoted(std::string_view text) { return "'" + Printable(text) + "'"; }

}  // namespace chronik::from_kafka
