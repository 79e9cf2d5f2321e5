// SPDX-License-Identifier: Apache-2.0
// Parses the properties files of Java's and librdkafka's clients.
#pragma once

#include <map>
#include <string>
#include <string_view>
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
// For a file that only Java reads, in which a blank also ends a key.
std::vector<Property> ParseJavaProperties(const std::string& text);

// A property's value as Java reads it.
std::string WithoutJavaEscapes(std::string_view value);

// The options in the value of sasl.jaas.config, by name.
std::map<std::string, std::string> JaasOptions(const std::string& config);

}  // namespace chronik::client
