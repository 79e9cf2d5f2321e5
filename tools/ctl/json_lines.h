// SPDX-License-Identifier: Apache-2.0
// Reads the lines of `produce --json`: records as `consume` prints them, and log entries as `log dump --records` and
// `archive set-aside --export` do. A log also has aborted records, so a transaction is held back until its marker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "tools/ctl/message_json.h"

namespace chronik::ctl {

class JsonLines {
 public:
  explicit JsonLines(bool skips_unknown_fields) : skips_unknown_fields_(skips_unknown_fields) {}

  // The messages that are due with this line. Failure(kUsage), which names the line by `number`, if it is malformed.
  std::vector<InputMessage> Parse(const std::string& line, int64_t number);
  // The records of the transactions that have had no marker yet.
  size_t held() const;

 private:
  std::vector<InputMessage> ParseEntry(const Json::Value& entry);

  const bool skips_unknown_fields_;
  std::map<std::tuple<std::string, int32_t, int64_t>, std::vector<InputMessage>> open_;  // by partition and producer
};

}  // namespace chronik::ctl
