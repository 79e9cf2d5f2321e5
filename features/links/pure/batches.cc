// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/batches.h"

#include <format>
#include <string>

#include "kernel/base/async.h"
#include "kernel/base/endian.h"
#include "kernel/records/control.h"
#include "kernel/records/record_scanner.h"

namespace chronik::link {
namespace {

Error Damaged(std::string why) { return {ErrorCode::kCorruptMessage, std::move(why)}; }

Status CheckRecords(const records::BatchView& batch, size_t decompressed_bytes_max) {
  auto all = records::RecordScanner::Open(batch, records::ScanLimits::ForTopic(decompressed_bytes_max));
  if (!all.ok()) return all.error();
  for (int32_t last = -1;; last = all->record().offset_delta) {
    const Result<bool> more = all->Next();
    if (!more.ok() || !*more) return StatusOf(more);
    if (all->record().offset_delta <= last || all->record().offset_delta > batch.last_offset_delta())
      return Damaged("the offsets of its records are out of order");
  }
}

Status CheckBatch(const records::BatchView& batch, Offset from, Offset end, size_t decompressed_bytes_max) {
  if (!batch.crc_matches()) return Damaged("its checksum does not match");
  const Offset base = batch.base_offset();
  const int32_t delta = batch.last_offset_delta();
  if (base < Offset(0) || delta < 0 || delta == INT32_MAX || delta >= end - base ||
      (batch.record_count() == 0 ? batch.last_offset() : base) < from)
    return Damaged(std::format("its base offset {} does not fit", base.value));
  if (batch.record_count() == 0) return {};
  if ((batch.is_transactional() && !batch.has_producer_id()) || (batch.is_control() && !batch.is_transactional()))
    return Damaged("it belongs to no transaction");
  if (batch.is_control()) CHRONIK_RETURN_IF_ERROR(records::ParseEndMarker(batch));
  return CheckRecords(batch, decompressed_bytes_max);
}

// Kafka fills a response up to its limit with the beginning of a batch.
bool IsCutShort(ByteView rest) {
  return rest.size() < records::kBatchLengthOverhead ||
         std::cmp_greater(LoadBig<int32_t>(rest.data() + records::kBatchLengthAt),
                          rest.size() - records::kBatchLengthOverhead);
}

}  // namespace

Result<std::vector<Bytes>> CheckBatches(const Bytes& fetched, Offset from, Offset end, size_t count_max,
                                        size_t decompressed_bytes_max) {
  std::vector<Bytes> batches;
  // Kafka takes the high watermark of a response before it reads, so more batches may follow.
  for (ByteView rest = fetched; from < end && !IsCutShort(rest) && batches.size() < count_max;) {
    const auto batch = records::BatchView::Parse(rest);
    const Status sound = batch.ok() ? CheckBatch(*batch, from, end, decompressed_bytes_max) : batch.error();
    if (!sound.ok())
      return Error{sound.error().code, std::format("the source's batch at offset {} cannot be copied: {}", from.value,
                                                   sound.error().message)};
    batches.push_back(fetched.Slice(fetched.size() - rest.size(), batch->size()));
    rest = rest.subspan(batch->size());
    from = batch->next_offset();
  }
  return batches;
}

}  // namespace chronik::link
