// SPDX-License-Identifier: Apache-2.0
// Turns the lines that `produce` reads into messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/json_lines.h"
#include "tools/ctl/messages.h"
#include "tools/ctl/record_format.h"

namespace chronik::ctl {

class LineParser {
 public:
  // Failure(kUsage) if a header or the format string is malformed. `options` must outlive the parser.
  explicit LineParser(const ProduceOptions& options);

  // Failure(kUsage), which names the line by `number`, if it lacks the form that the options give, or has a
  // value that is probably a mistake. A blank line that lacks the form has no messages.
  std::vector<InputMessage> Parse(const std::string& line, int64_t number);
  size_t held() const { return json_.held(); }

 private:
  void ApplyOptions(InputMessage& message) const;
  InputMessage ParseText(const std::string& line) const;
  InputMessage ParseFields(const RecordFormat& format, const std::string& line) const;

  const ProduceOptions& options_;
  decltype(OwnedRecord::headers) headers_;
  std::string separator_;  // empty: lines have no key
  std::optional<RecordFormat> format_;
  JsonLines json_;
};

}  // namespace chronik::ctl
