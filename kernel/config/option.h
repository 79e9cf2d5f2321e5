// SPDX-License-Identifier: Apache-2.0
// What one configuration key is: its type, default, range, documentation, and what may override it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/config/target.h"
#include "kernel/config/value.h"

namespace chronik::config {

enum class Scope : uint8_t {
  kNode,
  kCopied,   // `cluster add` gives it to a new node, but nodes may differ: paths, credentials and tuning
  kCluster,  // likewise, and health warns if nodes differ
};

// The rule for a value of Kafka's setting that lies outside the key's range.
enum class KafkaFit : uint8_t {
  kExact,    // it is refused
  kNearest,  // it becomes the bound: the key is a ceiling, or only tunes the node
};

struct OptionSpec {
  std::string section;  // "broker", "plugins.log_store"
  std::string key;      // "listen"
  OptionType type = OptionType::kString;
  std::optional<std::string> default_text;  // as an environment variable would hold it; none: the key is required
  std::string range;                        // "1..65535", "1MiB..8GiB", inclusive; empty: any
  std::vector<std::string> choices = {};    // kEnum
  std::string doc;                          // what, unit, what a larger value costs
  std::string environment = {};             // a second, shorter name of variable(), or empty
  std::string flag = {};                    // the flag that overrides all, "data-dir", or empty
  std::string default_doc = {};             // what stands in the manual for a default that depends on the machine
  bool may_be_empty = false;                // of kString, kSecret, kPath, kHostPort: is "" a value?
  Scope scope = Scope::kNode;
  // Kafka's broker settings that this key stands for; an earlier one outranks a later one. See kafka_values.h.
  std::vector<std::string> kafka_names = {};
  std::string kafka_values = {};  // all of a choice, or some numbers, as KAFKAS=OURS: "true=full|false=off"
  KafkaFit kafka_fit = KafkaFit::kExact;
  std::vector<Target> fills = {};  // see Config::Fill
  bool only_in_cluster = false;    // without cluster.enabled, it fills nothing
  std::string after = {};          // the key that it follows in the manual; empty: the section's last one

  std::string name() const { return section + '.' + key; }
  std::string variable() const;  // the one that every key has: CHRONIK_BROKER_LISTEN for broker.listen
};

// A plugin's own option, from the texts of its chr_option (<chronik/plugin.h>): type is "string" "int" "bytes"
// "duration" "bool" "float" "enum:a,b,c" "path" or "secret"; no default: required. Refuses what the ABI does not allow:
// the key's form or the reserved keys "plugin" and "sha256", an unknown type, a default that is not of the type or out
// of range.
Result<OptionSpec> MakePluginOption(std::string_view kind, std::string_view key, std::string_view type,
                                    std::optional<std::string_view> default_text, std::string_view range,
                                    std::string_view doc);

// The value that `text` stands for, type and range checked; as in an environment variable, a flag or a default. The
// error is one sentence without the key's name and, for a secret, without the text.
Result<Value> ParseValue(const OptionSpec& spec, std::string_view text);

// Range, choices and emptiness of a value that already has the right alternative.
Status CheckValue(const OptionSpec& spec, const Value& value);

// As it may stand in a TOML file; a secret as "***".
std::string FormatValue(const OptionSpec& spec, const Value& value);

// "int", "one of zstd, gzip, none"...: the type for people.
std::string TypeText(const OptionSpec& spec);

Result<int64_t> ParseBytes(std::string_view text);     // "1048576", "64MiB", "64Mi", "1.5 GB"; in any letter case
Result<int64_t> ParseDuration(std::string_view text);  // nanoseconds; "10ms", "1m30s", "7 days"
std::string FormatBytes(int64_t bytes);                // the largest unit without loss: "64MiB"
std::string FormatDuration(int64_t nanoseconds);

}  // namespace chronik::config
