// SPDX-License-Identifier: Apache-2.0
// Writes an object with one long array. A Json::Value of it would take ten times the memory and time of its text.
#pragma once

#include <json/value.h>
#include <json/writer.h>

#include <concepts>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/admin/json.h"

namespace chronik::admin {

// Keys are not escaped. The elements of an array have an empty key.
class JsonRows {
 public:
  // Writes the members of the object `head`, and opens the array `key`.
  JsonRows(const Json::Value& head, std::string_view key, size_t expected_bytes) : text_(Text(head)) {
    text_.resize(text_.rfind('}'));
    text_.reserve(text_.size() + expected_bytes);
    OpenArray(key);
  }

  void OpenObject(std::string_view key = {}) { Raw(key, "{"); }
  void CloseObject() { text_ += '}'; }
  void OpenArray(std::string_view key) { Raw(key, "["); }
  void CloseArray() { text_ += ']'; }

  void Null(std::string_view key) { Raw(key, "null"); }
  void Flag(std::string_view key, bool value) { Raw(key, value ? "true" : "false"); }
  void Integer(std::string_view key, std::integral auto value) { Raw(key, std::to_string(value)); }
  void String(std::string_view key, const std::string& value) { Raw(key, Json::valueToQuotedString(value.c_str())); }
  void Nodes(std::string_view key, const std::vector<NodeId>& nodes) {
    OpenArray(key);
    for (const NodeId node : nodes) Integer({}, node.value);
    CloseArray();
  }

  std::string Finish() && { return std::move(text_) + "]}\n"; }

 private:
  void Raw(std::string_view key, std::string_view value) {
    if (text_.back() != '{' && text_.back() != '[') text_ += ',';
    if (!key.empty()) text_.append("\"").append(key).append("\":");
    text_ += value;
  }

  std::string text_;
};

}  // namespace chronik::admin
