// SPDX-License-Identifier: Apache-2.0
// Parses the login configurations of Java (JAAS), in which Kafka has the users of PLAIN and its brokers' own logins.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace chronik::from_kafka {

// MODULE required name="value" ...;
struct JaasEntry {
  std::string module;
  std::map<std::string, std::string> options;
};
using JaasSections = std::map<std::string, std::vector<JaasEntry>>;

// Takes a file of sections, NAME { ENTRIES };, or the bare entries of sasl.jaas.config, whose section has no name.
// Empty if a quote, a comment or a section does not end.
std::optional<JaasSections> ParseJaas(std::string_view text);

}  // namespace chronik::from_kafka
