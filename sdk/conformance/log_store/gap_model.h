// SPDX-License-Identifier: Apache-2.0
// The reference for logs with gaps. A store may split a gap, so the model keeps one entry for every index, and a
// removed entry as a gap of span 1.
#pragma once

#include <random>
#include <string>
#include <vector>

#include "sdk/conformance/log_store/instance.h"

namespace chronik_conformance {

// The opcode of an Op that stands for a call of rewrite.
inline constexpr uint32_t kRewriteOpcode = 100;

class GapModel {
 public:
  // Each of these changes the model, and returns what does the same to a store.
  Op Append(uint64_t from, uint64_t count, uint64_t term, size_t bytes = 100);
  Op AppendGap(uint64_t from, uint64_t span, uint64_t term);
  Op Truncate(uint64_t index);
  Entry Remove(uint64_t first, uint64_t last);
  Entry Replace(uint64_t index);
  // Never truncates inside a gap, so the history is the same for every store.
  Op RandomChange(std::mt19937_64& random);

  // Takes over those of the `stored` entries that are as in `next`: the part of a rewrite that survived a crash.
  void AdoptRewritten(const std::vector<Entry>& stored, const GapModel& next);
  // Returns the first difference, or nothing.
  std::string DifferenceTo(Contents contents) const;
  // Returns the answer of a store that keeps this log as `stored`.
  ReadAnswer Read(const chr_log_read& what, const std::vector<Entry>& stored) const;

  const ModelLog& log() const { return log_; }
  uint64_t end_index() const { return log_.last_index() + 1; }

 private:
  const Entry& At(uint64_t index) const { return log_.entries().at(index - log_.first_index()); }
  Entry GapOver(uint64_t first, uint64_t last) const;
  bool Matches(const Entry& stored) const;
  Op RandomAppend(std::mt19937_64& random);
  Op RandomRewrite(std::mt19937_64& random);

  ModelLog log_;
  uint64_t payloads_ = 0;   // seeds the next payload, so that no two are equal
  uint64_t fixed_end_ = 1;  // no append replaces an entry below this index
};

}  // namespace chronik_conformance
