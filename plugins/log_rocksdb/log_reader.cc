// SPDX-License-Identifier: Apache-2.0
#include "log_reader.h"

#include <algorithm>

namespace chronik_log_rocksdb {
namespace {

constexpr size_t kSliceEntriesMax = 4096;

sdk::Buffer CopyOf(const sdk::Host& host, rocksdb::Slice value) {
  const chr_buf bytes{value.data(), value.size(), nullptr};
  return host.Copy({&bytes, 1});
}

}  // namespace

std::vector<uint64_t> StoredGroups(const Database& database) {
  std::vector<uint64_t> groups;
  const std::string prefix(1, static_cast<char>(Kind::kState));
  const std::unique_ptr<rocksdb::Iterator> at(database.db().NewIterator({}, database.index()));
  for (at->Seek(prefix); at->Valid() && at->key().starts_with(prefix); at->Next())
    groups.push_back(GroupOfKey(at->key()));
  Check(at->status());
  return groups;
}

LogReader::LogReader(const Database& database, uint64_t group)
    : database_(database), group_(group), snapshot_(&database.db()) {
  options_.snapshot = snapshot_.snapshot();
}

sdk::Error LogReader::Missing(uint64_t index) const {
  return {CHR_E_CORRUPT, "entry " + std::to_string(index) + " of group " + std::to_string(group_) + " is missing"};
}

bool LogReader::Get(rocksdb::ColumnFamilyHandle* family, Kind kind, uint64_t index,
                    rocksdb::PinnableSlice& value) const {
  const rocksdb::Status status = database_.db().Get(options_, family, Key(kind, group_, index), &value);
  if (!status.IsNotFound()) Check(status);
  return status.ok();
}

LogState LogReader::State() const {
  rocksdb::PinnableSlice value;
  return Get(database_.index(), Kind::kState, 0, value) ? Decode<LogState>(value) : LogState();
}

Log LogReader::Load() const {
  Log log{State(), {}};
  rocksdb::PinnableSlice terms;
  if (!Get(database_.index(), Kind::kTerms, 0, terms)) return log;
  for (size_t at = 0; at < terms.size(); at += sizeof(chr_log_term))
    log.terms.push_back(Decode<chr_log_term>(terms.ToStringView().substr(at, sizeof(chr_log_term))));
  return log;
}

Header LogReader::At(uint64_t index) const {
  rocksdb::PinnableSlice value;
  if (Get(database_.index(), Kind::kEntry, index, value)) return DecodeHeader(value);
  Header gap{};
  Scan(index, index + 1, [&gap](uint64_t, const Header& header) {
    gap = header;
    return false;
  });
  return gap;
}

uint64_t LogReader::StartOf(uint64_t index) const {
  uint64_t start = index;
  Scan(index, index + 1, [&start](uint64_t last, const Header& header) {
    start = header.FirstIndex(last);
    return false;
  });
  return start;
}

void LogReader::Payload(uint64_t index, const Header& header, rocksdb::PinnableSlice& payload) const {
  if (header.size == 0) return;
  if (!Get(database_.payloads(), Kind::kEntry, index, payload) || payload.size() != header.size) throw Missing(index);
}

void LogReader::Scan(uint64_t begin, uint64_t end, const std::function<bool(uint64_t, const Header&)>& each) const {
  const std::unique_ptr<rocksdb::Iterator> at(database_.db().NewIterator(options_, database_.index()));
  const std::string limit = Key(Kind::kEntry, group_, UINT64_MAX);
  for (uint64_t next = begin; next < end;) {
    next == begin ? at->Seek(Key(Kind::kEntry, group_, begin)) : at->Next();
    Check(at->status());
    if (!at->Valid() || at->key().compare(limit) >= 0) throw Missing(next);
    const uint64_t index = IndexOfKey(at->key());
    const Header header = DecodeHeader(at->value());
    if (header.FirstIndex(index) > next) throw Missing(next);
    if (!each(index, header)) return;
    next = index + 1;
  }
}

// `end` or more if nothing matches.
uint64_t LogReader::Find(const LogState& state, const chr_log_read& what, uint64_t end) const {
  uint64_t low = state.ends.first_index;
  if (what.by == CHR_LOG_BY_INDEX) {
    const auto index = static_cast<uint64_t>(what.key);
    if (index < low || index > state.ends.end_index) throw sdk::Error(CHR_E_RANGE, "the index is not in the log");
    return index;
  }
  if (what.by == CHR_LOG_BY_OFFSET) {
    if (what.key < state.first_offset) throw sdk::Error(CHR_E_RANGE, "the offset is before the log");
    while (low < end) {
      const uint64_t middle = low + (end - low) / 2;
      if (At(middle).next_offset() <= what.key) {
        low = middle + 1;
      } else {
        end = middle;
      }
    }
    return low;
  }
  uint64_t found = end;
  int64_t newest = 0;
  Scan(low, end, [&](uint64_t index, const Header& header) {
    const bool first_match = what.by == CHR_LOG_BY_TIMESTAMP;
    const bool matches = first_match ? header.max_timestamp >= what.key : found == end || header.max_timestamp > newest;
    if (header.offset_count == 0 || !matches) return true;
    found = header.FirstIndex(index);
    newest = header.max_timestamp;
    return !first_match;
  });
  return found;
}

chr_log_slice LogReader::Read(const sdk::Host& host, const chr_log_read& what) const {
  const LogState state = State();
  const uint64_t end = std::min(what.end_index, state.ends.end_index);
  sdk::SliceBuilder slice;
  Scan(Find(state, what, end), end, [&](uint64_t index, const Header& h) {
    if (slice.count() > 0 && slice.bytes() + h.size > what.max_bytes) return false;
    rocksdb::PinnableSlice payload;
    Payload(index, h, payload);
    const auto span = static_cast<uint32_t>(h.span);
    slice.AddWithSpan({index, h.term, h.base_offset, h.max_timestamp, h.offset_count, h.kind, 0, span, nullptr},
                      CopyOf(host, payload));
    return slice.count() != what.max_entries && slice.count() < kSliceEntriesMax;
  });
  return slice.Finish();
}

sdk::Buffer LogReader::Checkpoint(const sdk::Host& host) const {
  rocksdb::PinnableSlice value;
  if (!Get(database_.payloads(), Kind::kCheckpoint, 0, value))
    throw sdk::Error(CHR_E_NOT_FOUND, "there is no checkpoint");
  return CopyOf(host, value);
}

}  // namespace chronik_log_rocksdb
