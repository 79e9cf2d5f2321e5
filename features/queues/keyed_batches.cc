// SPDX-License-Identifier: Apache-2.0
#include "features/queues/keyed_batches.h"

#include <algorithm>
#include <optional>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/records/compaction.h"
#include "kernel/records/record_scanner.h"
#include "kernel/records/varint.h"

namespace chronik::queues {
namespace {

constexpr size_t kHeldRecordBytes = records::ScanLimits().held_bytes;
constexpr size_t kRecordOverheadBytes = 64;  // charges for the time that even an empty record takes

// The scanner drops the very long keys of compressed batches, so all such keys count as the empty one. Backlogs store
// the hash, so it must never change.
std::optional<share::Key> KeyOf(const records::RecordView& record) {
  if (!record.key) return std::nullopt;
  return records::HashKey(record.key->size() > kHeldRecordBytes ? ByteView() : *record.key, {}).low;
}

size_t ScannedBytes(const records::RecordScanner& scanner) {
  if (scanner.is_abridged()) return KeyedBatches::kBudgetBytes;
  const records::RecordView& record = scanner.record();
  return kRecordOverheadBytes + record.key.value_or(ByteView()).size() + record.value.value_or(ByteView()).size() +
         record.raw_headers.size();
}

bool HasNext(Result<records::RecordScanner>& scanner) {
  const Result<bool> more = scanner.ok() ? scanner->Next() : false;
  if (!more.ok()) scanner = more.error();
  return more.ok() && *more;
}

void AppendRecord(std::vector<uint8_t>& out, const records::RecordView& record) {
  std::vector<uint8_t> body{0};  // record attributes: unused in v2
  records::PutVarlong(&body, record.timestamp_delta);
  records::PutVarlong(&body, record.offset_delta);
  for (const std::optional<ByteView>& field : {record.key, record.value}) {
    records::PutVarlong(&body, field ? std::ssize(*field) : -1);
    if (field) body.insert(body.end(), field->begin(), field->end());
  }
  records::PutVarlong(&body, record.header_count);
  body.insert(body.end(), record.raw_headers.begin(), record.raw_headers.end());
  records::PutVarlong(&out, std::ssize(body));
  out.insert(out.end(), body.begin(), body.end());
}

// `cut` is the header of `original` and `count` uncompressed records.
Bytes Seal(std::vector<uint8_t>& cut, const records::BatchView& original, int32_t count) {
  using namespace records;
  StoreBig<int32_t>(&cut[kBatchLengthAt], static_cast<int32_t>(cut.size() - kBatchLengthOverhead));
  StoreBig<uint16_t>(&cut[kAttributesAt], static_cast<uint16_t>(original.attributes() & ~kCodecMask));
  StoreBig<int32_t>(&cut[kRecordCountAt], count);
  StoreBig<uint32_t>(&cut[kCrcAt], Crc32c(ByteView(cut).subspan(kAttributesAt)));
  return Bytes::Copy(ByteView(cut));
}

}  // namespace

// The records of a malformed batch have no keys from the fault on. Their members reject them, as in any queue.
KeyedBatches::Keys KeyedBatches::ReadKeys(std::span<const Bytes> read, std::span<const share::Batch> batches,
                                          Offset from, size_t most) {
  Keys keys{{}, from};
  const auto add = [&](const share::KeyedRecord& record) {
    if (record.offset < keys.end) return;
    keys.records.push_back(record);
    keys.end = record.offset + 1;
  };
  const auto is_full = [&] { return keys.records.size() >= most; };
  for (size_t i = 0; i < batches.size() && (i == 0 || !is_exhausted()); ++i) {
    if (batches[i].deliverable) {
      auto scanner = records::RecordScanner::Open(*records::BatchView::Parse(read[i]));
      while (!is_full() && HasNext(scanner)) {
        scanned_bytes_ += ScannedBytes(*scanner);
        if (scanner->offset() >= from) add({scanner->offset(), KeyOf(scanner->record())});
      }
      while (!scanner.ok() && !is_full() && keys.end < batches[i].end) add({std::max(keys.end, batches[i].first)});
      if (is_full()) break;
    }
    keys.end = std::max(keys.end, batches[i].end);
  }
  return keys;
}

Bytes KeyedBatches::Cut(const Bytes& batch, std::span<const share::Acquired> acquired) {
  const records::BatchView view = *records::BatchView::Parse(batch);
  const auto range_from = [&](Offset offset) {
    return std::ranges::upper_bound(acquired, offset, {}, &share::Acquired::end);
  };
  const auto is_acquired_from = [&](Offset offset) {
    const auto range = range_from(offset);
    return range != acquired.end() && range->first < view.next_offset();
  };
  const ByteView header = view.bytes().first(records::kBatchHeaderBytes);
  std::vector<uint8_t> cut(header.begin(), header.end());
  int32_t count = 0;
  // The queue may have begun this response with little budget left.
  const size_t scanned_max = 2 * kBudgetBytes;
  auto scanner = records::RecordScanner::Open(view);
  for (Offset next = view.base_offset(); is_acquired_from(next) && HasNext(scanner); next = scanner->offset() + 1) {
    scanned_bytes_ += ScannedBytes(*scanner);
    if (scanner->is_abridged() || scanned_bytes_ > scanned_max) return batch;
    const auto range = range_from(scanner->offset());
    if (range == acquired.end() || range->first > scanner->offset()) continue;
    AppendRecord(cut, scanner->record());
    ++count;
    if (cut.size() >= batch.size()) return batch;
  }
  return scanner.ok() && count > 0 ? Seal(cut, view, count) : batch;
}

std::vector<share::Range> KeyedBatches::FindGaps(const Bytes& batch, Offset end) {
  const records::BatchView view = *records::BatchView::Parse(batch);
  std::vector<share::Range> gaps;
  if (view.base_offset() + view.record_count() == view.next_offset()) return gaps;
  Offset next = view.base_offset();
  const auto pass_to = [&](Offset offset) {
    if (next < std::min(offset, end)) gaps.push_back({next, std::min(offset, end)});
    next = offset + 1;
  };
  auto scanner = records::RecordScanner::Open(view);
  while (next < end && HasNext(scanner)) {
    scanned_bytes_ += ScannedBytes(*scanner);
    pass_to(scanner->offset());
  }
  if (scanner.ok()) pass_to(view.next_offset());
  return gaps;
}

}  // namespace chronik::queues
