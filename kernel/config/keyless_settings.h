// SPDX-License-Identifier: Apache-2.0
// The broker settings of Apache Kafka that no key stands for. With the rows' kafka_names, they are all that Kafka has.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace chronik::config {

struct KeylessSettings {
  enum class Kind : uint8_t {
    kPart,      // goes into a listener or the cluster's shape, and `text` says where
    kNoEffect,  // on any application, and `text` says why
    kFixed,     // chronik behaves as with one of `values`; `text` says what to do about another
  };

  Kind kind;
  std::string_view names;  // separated by blanks; one that ends in '*' stands for all that begin so
  std::string_view text;
  std::string_view values = {};  // separated by '|'
  bool is_telling = false;       // the names are common in a broker's settings, and no client's
};

std::span<const KeylessSettings> AllKeylessSettings();
// The first row that has the name, or null.
const KeylessSettings* FindKeylessSetting(std::string_view name);

}  // namespace chronik::config
