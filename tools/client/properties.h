// SPDX-License-Identifier: Apache-2.0
// Parses the properties files of Java's and librdkafka's clients.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace chronik::client {

struct Property {
  int line = 0;
  std::string key;
  std::string literal;  // the value as librdkafka reads it: the rest of the line
  std::string java;     // as Java reads it, with continued lines and escapes
};

// A line without '=' or ':' has an empty key.
std::vector<Property> ParseProperties(const std::string& text);

// The options in the value of sasl.jaas.config, by name.
std::map<std::string, std::string> JaasOptions(const std::string& config);

}  // namespace chronik::client
