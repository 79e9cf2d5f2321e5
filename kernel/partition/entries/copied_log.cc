// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/copied_log.h"

#include "kernel/records/compaction.h"
#include "kernel/records/control.h"

namespace chronik::link {

std::vector<Entry> AbortMarkers(const LocalLog& log, WallTime now) {
  std::vector<Entry> markers;
  markers.reserve(log.open_transactions.size());
  for (const auto& [producer, epoch] : log.open_transactions)
    markers.emplace_back(records::BuildEndMarker(producer, epoch, {}, now));
  return markers;
}

uint32_t Fingerprint(const records::BatchView& batch) {
  const bool whole = batch.record_count() == int64_t{batch.last_offset_delta()} + 1 &&
                     (batch.attributes() & records::kDeleteHorizonBit) == 0;
  return whole ? batch.crc() : 0;
}

bool HasFingerprint(const records::BatchView& batch, uint32_t fingerprint) {
  if (Fingerprint(batch) == fingerprint) return true;
  const Bytes other = records::WithTransactional(batch, !batch.is_transactional());
  return Fingerprint(*records::BatchView::Parse(other)) == fingerprint;
}

}  // namespace chronik::link
