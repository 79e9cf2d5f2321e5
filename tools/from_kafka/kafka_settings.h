// SPDX-License-Identifier: Apache-2.0
// The settings of server.properties, KAFKA_* and KAFKA_CFG_* under Kafka's names. Each is taken once, so that those
// that nothing has translated remain to be reported.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/joined.h"
#include "kernel/base/printable.h"
#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

struct Setting {
  std::string name;          // "num.partitions"
  std::string value;         // as Kafka reads it; only log.cleanup.policy may be empty
  std::string where;         // "KAFKA_NUM_PARTITIONS", or "server.properties:3: num.partitions"
  std::string literal = {};  // as a script of an image reads it
};

class KafkaSettings {
 public:
  // Lines that cannot be read, and settings that others override, are added to `findings`.
  KafkaSettings(const Inputs& inputs, std::vector<Finding>& findings);

  const Setting* Find(const std::string& name) const;  // also one that was taken
  const Setting* Take(const std::string& name);
  std::vector<const Setting*> Remaining() const;
  // Adds a setting that follows from something else, unless it is there.
  void Imply(Setting setting) { settings_.try_emplace(std::string(setting.name), std::move(setting)); }

  bool of_bitnami() const { return of_bitnami_; }

 private:
  void ReadProperties(const Inputs& inputs, std::vector<Finding>& findings);
  void Add(Setting setting, std::vector<Finding>& findings);

  std::map<std::string, Setting> settings_;
  std::set<std::string> taken_;
  bool of_bitnami_ = false;
};

// The items of a list, trimmed, without empty ones.
std::vector<std::string> Items(std::string_view list, char separator = ',');
// Compose's list syntax and `docker run --env-file` leave the quotes in a variable's value.
std::string_view Unquoted(std::string_view value);
inline std::string Quoted(std::string_view text) { return "'" + Printable(text) + "'"; }

}  // namespace chronik::from_kafka
