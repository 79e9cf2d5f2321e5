// SPDX-License-Identifier: Apache-2.0
#include "sdk/conformance/log_store/gap_model.h"

#include <algorithm>
#include <format>

namespace chronik_conformance {

Op GapModel::Append(uint64_t from, uint64_t count, uint64_t term, size_t bytes) {
  Op op = AppendOp(log_, from, count, bytes, term);
  // Some entries have no offsets, so that some gaps have none.
  if (Entry& last = op.entries.back(); last.index % 3 == 0) {
    last.offset_count = 0;
    last.max_timestamp = -1;
  }
  log_.Apply(op);
  return op;
}

Op GapModel::AppendGap(uint64_t from, uint64_t span, uint64_t term) {
  Op op = Append(from, span, term, 0);
  op.entries = {Remove(from, from + span - 1)};
  return op;
}

Op GapModel::Truncate(uint64_t index) {
  Op op = TruncateOp(index);
  log_.Apply(op);
  return op;
}

Entry GapModel::Remove(uint64_t first, uint64_t last) {
  constexpr uint32_t kGapKind = 9;
  const std::string payload = Payload(++payloads_, 8 + first % 60);
  for (uint64_t index = first; index <= last; ++index) {
    const Entry& old = At(index);
    log_.Rewrite({index, old.term, old.base_offset, -1, old.offset_count, kGapKind, payload, 1});
  }
  fixed_end_ = std::max(fixed_end_, last + 1);
  return GapOver(first, last);
}

Entry GapModel::Replace(uint64_t index) {
  Entry entry = At(index);
  entry.kind = 1;
  entry.span = 0;
  entry.payload = Payload(++payloads_, 40);
  log_.Rewrite(entry);
  fixed_end_ = std::max(fixed_end_, index + 1);
  return entry;
}

Op GapModel::RandomChange(std::mt19937_64& random) {
  const uint64_t dice = Draw(random, 0, 9);
  if (dice < 6 || log_.entries().empty()) return RandomAppend(random);
  if (dice < 9) return RandomRewrite(random);
  uint64_t index = Draw(random, log_.first_index(), log_.last_index());
  while (index > log_.first_index() && At(index).span > 0 && At(index).payload == At(index - 1).payload) --index;
  return Truncate(index);
}

Op GapModel::RandomAppend(std::mt19937_64& random) {
  const bool replaces = Draw(random, 0, 4) == 0;
  uint64_t from = replaces ? Draw(random, std::max(fixed_end_, log_.first_index()), end_index()) : end_index();
  const uint64_t term = log_.last_term() + (replaces || log_.last_term() == 0 ? 1 : 0);
  Op op;
  for (uint64_t parts = Draw(random, 1, 3); parts > 0; --parts, from = end_index()) {
    const uint64_t count = Draw(random, 1, Draw(random, 0, 19) == 0 ? 200 : 6);
    const size_t bytes = count == 1 && Draw(random, 0, 1) == 0 ? 300'000 : Draw(random, 0, 200);
    const Op part = Draw(random, 0, 3) == 0 ? AppendGap(from, count, term) : Append(from, count, term, bytes);
    op.entries.insert(op.entries.end(), part.entries.begin(), part.entries.end());
  }
  return op;
}

Op GapModel::RandomRewrite(std::mt19937_64& random) {
  Op op;
  op.opcode = kRewriteOpcode;
  uint64_t first = Draw(random, log_.first_index(), log_.last_index());
  for (uint64_t count = Draw(random, 1, 5); count > 0 && first < end_index(); --count) {
    uint64_t last = std::min(first + Draw(random, 0, Draw(random, 0, 5) == 0 ? 200 : 6), log_.last_index());
    while (At(last).term != At(first).term) --last;
    op.entries.push_back(Draw(random, 0, 3) == 0 ? Replace(first) : Remove(first, last));
    first = op.entries.back().index + Draw(random, 1, 3);
  }
  return op;
}

Entry GapModel::GapOver(uint64_t first, uint64_t last) const {
  Entry gap = At(first);
  gap.index = last;
  gap.span = static_cast<uint32_t>(last + 1 - first);
  gap.offset_count = static_cast<uint32_t>(log_.OffsetAt(last + 1) - gap.base_offset);
  return gap;
}

bool GapModel::Matches(const Entry& stored) const {
  if (stored.first_index() < log_.first_index() || stored.index >= end_index()) return false;
  if (stored.span == 0) return stored == At(stored.index);
  for (uint64_t index = stored.first_index(); index <= stored.index; ++index) {
    if (At(index).span == 0 || At(index).payload != stored.payload) return false;
  }
  return stored == GapOver(stored.first_index(), stored.index);
}

void GapModel::AdoptRewritten(const std::vector<Entry>& stored, const GapModel& next) {
  for (const Entry& entry : stored) {
    if (!next.Matches(entry)) continue;
    for (uint64_t index = entry.first_index(); index <= entry.index; ++index) log_.Rewrite(next.At(index));
  }
}

std::string GapModel::DifferenceTo(Contents contents) const {
  std::vector<Entry> each_index;
  for (const Entry& entry : contents.entries.entries) {
    if (!Matches(entry)) return std::format("entry {} of span {} differs", entry.index, entry.span);
    for (uint64_t index = entry.first_index(); index <= entry.index; ++index) each_index.push_back(At(index));
    contents.bounds.bytes += (entry.index - entry.first_index()) * entry.payload.size();
  }
  contents.entries.entries = std::move(each_index);
  return Difference(contents, log_);
}

ReadAnswer GapModel::Read(const chr_log_read& what, const std::vector<Entry>& stored) const {
  chr_log_read one = what;
  one.max_entries = 1;
  const ReadAnswer start = log_.Read(one);
  ReadAnswer answer{start.status, {}};
  if (start.entries.empty()) return answer;
  for (const Entry& entry : stored) {
    if (entry.first_index() >= what.end_index || (what.max_entries > 0 && answer.entries.size() == what.max_entries))
      break;
    if (entry.index >= start.entries.front().index) answer.entries.push_back(entry);
  }
  return answer;
}

}  // namespace chronik_conformance
