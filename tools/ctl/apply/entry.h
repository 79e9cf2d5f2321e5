// SPDX-License-Identifier: Apache-2.0
// One table of a cluster file, such as a topic. Every mistake is a Failure(kUsage) with the file and the line.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/config/document.h"

namespace chronik::ctl {

class Entry {
 public:
  // Returns the root table.
  static Entry Read(const std::string& file);

  void AllowOnly(const std::vector<std::string>& keys) const;
  bool Has(const std::string& key) const { return Find(key) != nullptr; }
  std::vector<std::string> Keys() const;

  // These three require the key.
  std::string String(const std::string& key) const;
  std::string Scalar(const std::string& key) const;  // a string, a number, a boolean or a list, as Kafka writes it
  std::filesystem::path Path(const std::string& key) const;  // relative to the file

  bool Flag(const std::string& key) const;
  std::optional<int32_t> Count(const std::string& key, int32_t max) const;
  std::vector<std::string> Strings(const std::string& key) const;  // one string counts as a list
  std::vector<Entry> Tables(const std::string& key) const;
  // Joins nested keys, so that retention.ms needs no quotes.
  Entry FlatTable(const std::string& key) const;

  // "FILE:LINE" of the key, or of this table if it lacks the key.
  std::string Place(const std::string& key = "") const;
  [[noreturn]] void Refuse(const std::string& key, const std::string& problem) const;
  // Puts the key's place in front of a Failure of `check`.
  void Blame(const std::string& key, const std::function<void()>& check) const;

 private:
  Entry(std::string file, config::Node node) : file_(std::move(file)), node_(std::move(node)) {}
  const config::Node* Find(const std::string& key) const;
  const config::Node& Require(const std::string& key) const;
  template <class T>
  T As(const std::string& key, const config::Node& node, const char* expected) const;
  std::string ScalarOf(const std::string& key, const config::Node& node) const;
  void AddLeaves(const std::string& prefix, const config::Node& table);

  std::string file_;
  config::Node node_;
};

// The shortest text without an exponent that reads as the same number.
std::string DecimalText(double number);
// `key = "value"` and `key = ["a", "b"]`, each with its newline.
std::string TomlLine(const std::string& key, const std::string& value);
std::string TomlLine(const std::string& key, const std::vector<std::string>& values);

}  // namespace chronik::ctl
