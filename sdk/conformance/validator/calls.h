// SPDX-License-Identifier: Apache-2.0
// Calls a record validator as the broker does, and checks the form of each result.
#pragma once

#include <chronik/validator.h>

#include <format>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sdk/conformance/common/lent_strings.h"
#include "sdk/conformance/common/sinkless_instance.h"

namespace chronik_conformance {

struct TestRecord {
  using Bytes = std::optional<std::string>;
  Bytes key = {};
  Bytes value = {};
  std::vector<std::pair<std::string, Bytes>> headers = {};
};

struct Validated {
  int32_t verdict = 0;
  std::map<uint32_t, std::string> reasons;
  std::string message;
  std::vector<std::string> hints;
};

inline const chr_validator& ValidatorTable() { return *static_cast<const chr_validator*>(TheTable(CHR_VALIDATOR_1)); }

inline void NoteRejection(void* validated, uint32_t index, chr_str reason) noexcept {
  auto& reasons = static_cast<Validated*>(validated)->reasons;
  if (reasons.lower_bound(index) != reasons.end()) Breach("VA-3: the indexes do not rise");
  const std::string& text = reasons[index] = sdk::ToView(reason);
  if (text.empty() || text.find('\n') != std::string::npos) Breach("VA-3: a reason is not one line");
}

inline void NoteHint(void* validated, chr_str hint) noexcept {
  if (hint.size > CHR_VALIDATION_HINT_MAX) Breach("VA-8: a hint is too long");
  static_cast<Validated*>(validated)->hints.emplace_back(sdk::ToView(hint));
}

// Does nothing if the plugin takes no hints.
inline void Prepare(const SinklessInstance& instance, std::string_view hint) {
  if (!CHR_HAS(chr_validator, &ValidatorTable(), prepare)) return;
  LentStrings lent;
  ValidatorTable().prepare(instance.self(), lent.Lend(hint));
  lent.Overwrite();
}

// Benchmarks set `times`.
inline Validated Validate(const SinklessInstance& instance, std::string_view topic, std::string_view argument,
                          const std::vector<TestRecord>& records, int times = 1) {
  LentStrings lent;
  const auto lend = [&lent](const TestRecord::Bytes& bytes) { return bytes ? lent.Lend(*bytes) : chr_str{}; };
  std::vector<std::vector<chr_record_header>> headers;
  std::vector<chr_record> raw;
  for (const TestRecord& record : records) {
    auto& own = headers.emplace_back();
    for (const auto& [name, value] : record.headers) own.push_back({lent.Lend(name), lend(value)});
    raw.push_back({lend(record.key), lend(record.value), own.data(), own.size()});
  }
  Validated result;
  const chr_validation batch{sizeof batch,        static_cast<uint32_t>(raw.size()),
                             raw.data(),          lent.Lend(topic),
                             lent.Lend(argument), &result,
                             &NoteRejection,      &NoteHint};
  chr_error error = BlankError();
  for (int i = 0; i < times; ++i) {
    result.reasons.clear();
    result.verdict = ValidatorTable().validate(instance.self(), &batch, &error);
  }
  lent.Overwrite();
  result.message = error.message;
  if (result.reasons.lower_bound(batch.record_count) != result.reasons.end()) Breach("VA-3: an index is too large");
  if (result.verdict == CHR_VALIDATION_NOT_YET) {
    if (result.message.empty()) Breach("VA-4: \"not yet\" has no message");
  } else if (result.verdict == CHR_VALIDATION_UNCHECKABLE) {
    if (result.message.empty() || !result.reasons.empty())
      Breach("VA-7: \"uncheckable\" has no message, or follows a call of reject");
  } else if (result.verdict != (result.reasons.empty() ? CHR_VALIDATION_ACCEPT : CHR_VALIDATION_REJECT)) {
    Breach(std::format("VA-3: verdict {} does not fit the calls of reject", result.verdict));
  }
  return result;
}

}  // namespace chronik_conformance
