// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/group.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "plugins/log_wal/mutation.h"

namespace chronik_log_wal {

void Group::Clear(const GroupState& to) {
  rewriting.sealed_index = 0;
  ++changes;
  for (const SegmentPtr& segment : segments) dead_files.insert(segment->path);
  segments.clear();
  tail.clear();
  terms.clear();
  tail_bytes = 0;
  gone_bytes = 0;
  state = to.Emptied();
}

void Group::Restore(const GroupState& to) {
  Clear(to);
  exists = true;
  state = to;
  checkpoint.reset();
}

void Group::Apply(const Record& record, const Cut& cut) {
  if (record.creates) Clear(record.state);
  exists = true;
  if (record.hard_state) state.hard_state = *record.hard_state;
  switch (record.type) {
    case RecordType::kAppend:
      for (const Entry& entry : record.entries) {
        if (entry.meta.first_index() >= state.first_index) AppendOne(entry, cut);
      }
      return;
    case RecordType::kTruncatePrefix: return DropPrefix(record, cut);
    case RecordType::kReset: {
      GroupState to = state;  // the hard state above all: a vote must outlive the log
      to.incarnation = record.state.incarnation;
      to.first_index = record.state.first_index;
      to.prev_term = record.state.prev_term;
      to.first_offset = record.state.first_offset;
      return Clear(to);
    }
    case RecordType::kCheckpoint:
      checkpoint = record.blob;
      checkpoint_is_damaged = record.blob_is_damaged;
      return;
    case RecordType::kState:  // it moved here, or was sealed
      rewriting.sealed_index = state.last_index;
      state.lane = record.state.lane;
      state.residence = record.state.residence;
      return;
    case RecordType::kReference: return ApplyReference(record);
    case RecordType::kLeave:
    case RecordType::kDestroy: return;
  }
}

void Group::ApplyReference(const Record& record) {
  GroupState to = state;
  const EntryMeta& last = record.entries.back().meta;
  to.last_index = last.index;
  to.last_term = last.term;
  to.next_offset = last.next_offset();
  Clear(to);
  state = to;
}

void Group::ReplaceTailBy(SegmentPtr grown) {
  (void)DropTail();
  if (!segments.empty() && segments.back()->path == grown->path) segments.pop_back();
  segments.push_back(std::move(grown));
}

bool Group::CanApply(const Record& record) const {
  switch (record.type) {
    case RecordType::kAppend:
      return std::ranges::all_of(record.entries, [&, before = uint64_t{0}](const Entry& entry) mutable {
        const bool follows = std::exchange(before, entry.meta.index) + 1 == entry.meta.first_index();
        return entry.meta.IsPossible() && (follows || &entry == &record.entries.front());
      });
    case RecordType::kTruncatePrefix:
      if (record.index > state.last_index + 1 || record.offset < 0 || static_cast<uint64_t>(record.offset) > kCountMax)
        return false;
      return record.index <= state.last_index || record.index <= state.first_index ||
             (record.offset == state.next_offset && record.prev_term == state.last_term);
    case RecordType::kReference: {
      uint64_t next = state.last_index + 1;
      if (record.creates || record.entries.empty() || record.location.segment > next) return false;
      return record.location.position <= kCountMax && std::ranges::all_of(record.entries, [&](const Entry& entry) {
               return entry.meta.IsPossible() && entry.meta.span == 0 && entry.meta.index == next++;
             });
    }
    case RecordType::kReset: return record.state.Emptied().IsPossible();
    default: return true;
  }
}

bool Group::OnlyGrowsBy(const Record& record) const {
  if (record.type != RecordType::kAppend || record.creates) return false;
  return record.entries.empty() || record.entries.front().meta.first_index() > state.last_index;
}

void Group::AppendOne(const Entry& entry, const Cut& cut) {
  const uint64_t first = entry.meta.first_index();
  if (first > state.last_index + 1) {
    damage = "entries " + std::to_string(state.last_index + 1) + " to " + std::to_string(first - 1) + " are missing";
    return;
  }
  if (first <= state.last_index) DropSuffix(first, cut);
  if (terms.empty() || terms.back().term != entry.meta.term) {
    terms.push_back({entry.meta.term, first, entry.meta.base_offset});
  }
  state.last_index = entry.meta.index;
  state.last_term = entry.meta.term;
  state.next_offset = entry.meta.next_offset();
  tail_bytes += entry.meta.size;
  tail.push_back(entry);
}

void Group::DropRowsFrom(uint64_t from, const Cut& cut) {
  while (!segments.empty() && segments.back()->first_index >= from) {
    ++changes;
    dead_files.insert(segments.back()->path);
    segments.pop_back();
  }
  if (!segments.empty() && segments.back()->last_index() >= from) {
    ++changes;
    // A new description, as a reader may hold the old one. The files are cut when the next entries are written.
    auto shorter = std::make_shared<Segment>(*segments.back());
    ShortenTo(*shorter, from, cut);
    if (cut.next_offset >= 0) shorter->next_offset = cut.next_offset;
    leftovers.insert(shorter->path);
    segments.back() = std::move(shorter);
  }
}

void Group::DropSuffix(uint64_t from, const Cut& cut) {
  rewriting.sealed_index = std::min(rewriting.sealed_index, from - 1);
  while (!tail.empty() && tail.back().meta.index >= from) {
    tail_bytes -= tail.back().meta.size;
    tail.pop_back();
  }
  if (!CHRONIK_MUTANT(suffix_stays_in_segments)) DropRowsFrom(from, cut);
  while (!terms.empty() && terms.back().first_index >= from) terms.pop_back();
  state.last_index = from - 1;
  state.last_term = terms.empty() ? state.prev_term : terms.back().term;
}

void Group::DropPrefix(const Record& record, const Cut& cut) {
  const uint64_t first = record.index;
  if (first <= state.first_index) return;
  while (!segments.empty() && segments.front()->last_index() < first) {
    ++changes;
    dead_files.insert(segments.front()->path);
    segments.erase(segments.begin());
  }
  gone_bytes = !segments.empty() && segments.front()->first_index < first ? cut.position : 0;
  while (!tail.empty() && tail.front().meta.index < first) {
    ++changes;
    tail_bytes -= tail.front().meta.size;
    tail.pop_front();
  }
  while (terms.size() > 1 && terms[1].first_index <= first) terms.erase(terms.begin());
  if (first > state.last_index) {
    terms.clear();
  } else if (!terms.empty() && terms.front().first_index < first) {
    terms.front().first_index = first;
    terms.front().first_offset = record.offset;
  }
  state.first_index = first;
  state.prev_term = record.prev_term;
  state.first_offset = record.offset;
}

SegmentPtr Group::CutAt(uint64_t index) const {
  const auto found = std::find_if(segments.begin(), segments.end(), [&](const SegmentPtr& segment) {
    return segment->first_index < index && index <= segment->last_index();
  });
  return found == segments.end() ? nullptr : *found;
}

std::pair<SegmentPtr, uint64_t> Group::CutBy(const Record& record) const {
  uint64_t index = 0;
  if (record.type == RecordType::kTruncatePrefix && record.index > state.first_index) index = record.index;
  if (record.type == RecordType::kAppend && !record.entries.empty())
    index = std::max(record.entries.front().meta.first_index(), state.first_index);
  const bool cuts = index > 0 && index <= state.last_index && !record.creates;
  return {cuts ? CutAt(index) : nullptr, index};
}

std::optional<int64_t> Group::OffsetOf(uint64_t& index, SegmentPtr* row_in) const {
  if (index == state.first_index) return state.first_offset;
  if (index > state.last_index) return state.next_offset;
  if (!tail.empty() && index >= tail.front().meta.first_index()) {
    const auto found = std::ranges::partition_point(tail, [index](const Entry& e) { return e.meta.index < index; });
    index = found->meta.first_index();
    return found->meta.base_offset;
  }
  for (const SegmentPtr& segment : segments) {
    if (segment->first_index == index && segment->first_offset >= 0) return segment->first_offset;
  }
  *row_in = CutAt(index);
  return std::nullopt;
}

std::optional<uint64_t> Group::TermAt(uint64_t index) const {
  if (index + 1 == state.first_index) return state.prev_term;
  if (index < state.first_index || index > state.last_index) return std::nullopt;
  const auto after =
      std::partition_point(terms.begin(), terms.end(), [&](const chr_log_term& t) { return t.first_index <= index; });
  return after == terms.begin() ? state.prev_term : std::prev(after)->term;
}

std::vector<chr_log_term> Group::TermsOf(const Segment& segment) const {
  std::vector<chr_log_term> out;
  for (const chr_log_term& term : terms) {
    if (term.first_index > segment.last_index()) break;
    if (term.first_index <= segment.first_index) out.clear();
    out.push_back({term.term, std::max(term.first_index, segment.first_index), term.first_offset});
  }
  return out;
}

std::vector<UnknownTerms> Group::FinishLoading(std::vector<TermRun> runs) {
  if (segments.empty()) return {};
  if (segments.back()->next_offset < 0 && segments.back()->last_index() == state.last_index)
    runs.push_back({{state.last_term, state.last_index, state.next_offset}, 0});
  std::vector<UnknownTerms> unknown;
  uint64_t known_end = state.first_index;
  for (auto [begin, last_index] : runs) {
    if (last_index != 0 && last_index < state.first_index) continue;
    const uint64_t before = terms.empty() ? std::max<uint64_t>(state.prev_term, 1) : terms.back().term;
    const uint64_t first_sound = last_index == 0 ? state.last_index + 1 : begin.first_index;
    if (begin.term != before && known_end < first_sound) unknown.push_back({known_end, first_sound - 1, begin.term});
    if (terms.empty()) begin = {begin.term, state.first_index, state.first_offset};
    if (terms.empty() || begin.term != before) terms.push_back(begin);
    known_end = last_index + 1;
  }
  int64_t offset = segments.front()->first_index == state.first_index ? state.first_offset : -1;
  for (const SegmentPtr& segment : segments) {
    if (segment->first_offset < 0) segment->first_offset = offset;
    offset = segment->next_offset;
  }
  offset = state.next_offset;
  for (const SegmentPtr& segment : std::views::reverse(segments)) {
    if (segment->next_offset < 0) segment->next_offset = offset;
    if (segment->first_offset >= 0) offset = segment->first_offset;
  }
  return unknown;
}

bool Group::ResolveTerms(const UnknownTerms& unknown) {
  if (segments.empty() || unknown.last_index < state.first_index || unknown.first_index >= segmented_end()) return true;
  if (terms.empty() || unknown.first_index > state.first_index || unknown.term_max != state.prev_term) return false;
  // Terms never fall, so entries between two of the same term have that term.
  terms.front().term = state.prev_term;
  if (terms.size() > 1 && terms[1].term == state.prev_term) terms.erase(terms.begin() + 1);
  return true;
}

int64_t Group::DropTail() {
  tail.clear();
  return std::exchange(tail_bytes, 0);
}

std::string Group::Gap(uint64_t journaled) const {
  const auto missing = [](uint64_t from, uint64_t to) {
    return "entries " + std::to_string(from) + " to " + std::to_string(to) + " are missing or damaged";
  };
  uint64_t next = state.first_index;
  for (const SegmentPtr& segment : segments) {
    if (segment->first_index > next) return missing(next, segment->first_index - 1);
    next = segment->last_index() + 1;
  }
  journaled = std::max(journaled, state.first_index);
  if (journaled <= state.last_index) return journaled == next ? "" : missing(next, journaled - 1);
  if (next <= state.last_index) return missing(next, state.last_index);
  if (state.IsEmpty()) return "";
  // A packed segment has its terms in a table of their own, which may be empty.
  const bool ends =
      !terms.empty() && terms.back().term == state.last_term && segments.back()->next_offset == state.next_offset;
  return ends ? "" : "entry " + std::to_string(state.last_index) + " is not the one that the journal tells of";
}

uint64_t Group::bytes() const {
  auto total = static_cast<uint64_t>(tail_bytes);
  for (const SegmentPtr& segment : segments) total += segment->log_bytes;
  return total - std::min(total, gone_bytes);  // it is larger only where files could not be read
}

// The tail counts as what it will take in a segment.
uint64_t Group::disk_bytes() const {
  uint64_t total = static_cast<uint64_t>(tail_bytes) + tail.size() * kRowBytes + checkpoint_file_bytes.value_or(0);
  for (const SegmentPtr& segment : segments) total += segment->disk_bytes();
  return total;
}

void Group::FillBounds(chr_log_bounds* out) const {
  chr_log_bounds full{};
  full.struct_size = out->struct_size;
  full.first_index = state.first_index;
  full.last_index = state.last_index;
  full.prev_term = state.prev_term;
  full.last_term = state.last_term;
  full.first_offset = state.first_offset;
  full.next_offset = state.next_offset;
  full.hard_state = state.hard_state;
  full.bytes = bytes();
  std::memcpy(out, &full, std::min<size_t>(out->struct_size, sizeof full));
}

void Group::ResetSubmitted() {
  submitted = {state.first_index, state.last_index, state.last_term, state.next_offset, exists};
}

}  // namespace chronik_log_wal
