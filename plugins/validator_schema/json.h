// SPDX-License-Identifier: Apache-2.0
// Reads the JSON of schemas. The functions throw BadSchema, and `what` names the value in its message.
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "schema.h"

namespace chronik_validator_schema {

namespace json = boost::json;
using Json = json::value;

// Avro's parser for Java allows comments, and registries keep them.
inline Json ParseJson(std::string_view text) {
  boost::system::error_code error;
  Json value = json::parse(text, error, {}, {.max_depth = 2 * kNestingMax, .allow_comments = true});
  if (error) throw BadSchema("invalid JSON: " + error.message());
  return value;
}

// Null if it is absent.
inline const Json& Member(const Json& object, std::string_view name) {
  static const Json kNull;
  const Json* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member != nullptr ? *member : kNull;
}

inline std::string StringOf(const Json& value, std::string_view what) {
  if (!value.is_string()) throw BadSchema(std::string(what) + " is not a string");
  return std::string(value.get_string());
}

inline std::string StringMember(const Json& object, std::string_view name) {
  return StringOf(Member(object, name), name);
}

inline const json::array& ArrayOf(const Json& value, std::string_view what) {
  if (!value.is_array()) throw BadSchema(std::string(what) + " is not an array");
  return value.get_array();
}

inline const json::object& ObjectOf(const Json& value, std::string_view what) {
  if (!value.is_object()) throw BadSchema(std::string(what) + " is not an object");
  return value.get_object();
}

// A long double holds every integer of 64 bits.
inline long double NumberOf(const Json& value, std::string_view what = "a value") {
  if (value.is_int64()) return value.get_int64();
  if (value.is_uint64()) return value.get_uint64();
  if (!value.is_double()) throw BadSchema(std::string(what) + " is not a number");
  return value.get_double();
}

inline size_t CountOf(const Json& value, std::string_view what) {
  boost::system::error_code error;
  const auto count = value.to_number<size_t>(error);
  if (error) throw BadSchema(std::string(what) + " is not a natural number");
  return count;
}

}  // namespace chronik_validator_schema
