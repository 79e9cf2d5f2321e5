// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/producer_state.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/base/invariant.h"
#include "kernel/records/control.h"

namespace chronik::records {
namespace {

// Snapshot, little-endian: header {magic, version, committed end, producers}, then per producer {id, last timestamp,
// epoch, batches}, from version 2 on {coordinator epoch, newest offset, first offset of the open transaction or -1},
// and per batch {base offset, first sequence, last sequence}; from version 2 on the number of aborted transactions and
// of each {producer id, first offset, last offset, last stable offset}; from version 3 on the highest id of a forgotten
// producer; then the CRC-32C of all before it.
constexpr uint32_t kSnapshotMagic = 0x53504843;  // "CHPS"
constexpr uint32_t kFirstWithTransactions = 2;
constexpr uint32_t kFirstWithForgotten = 3;
constexpr size_t kHeaderBytes = 4 + 4 + 8 + 4;
constexpr size_t kProducerBytes = 8 + 8 + 2 + 1;
constexpr size_t kTransactionBytes = 4 + 8 + 8;
constexpr size_t kBatchBytes = 8 + 4 + 4;
constexpr size_t kAbortedBytes = 4 * 8;
constexpr size_t kCrcBytes = 4;

template <class T>
void Put(std::vector<uint8_t>* out, T value) {
  const size_t at = out->size();
  out->resize(at + sizeof value);
  StoreLittle(out->data() + at, value);
}

// The caller has made sure that there are enough bytes.
template <class T>
T Take(ByteView* rest) {
  const T value = LoadLittle<T>(rest->data());
  *rest = rest->subspan(sizeof value);
  return value;
}

Error Corrupt(const char* what) { return Error{ErrorCode::kCorrupt, std::string("producer state snapshot: ") + what}; }

bool Follows(int32_t last_sequence, int32_t next_sequence) {
  return AdvanceSequence(last_sequence, 1) == next_sequence;  // kNoSequence is followed by 0
}

}  // namespace

Result<ProducerBatch> ToProducerBatch(const BatchView& batch, WallTime timestamp) {
  ProducerBatch out{batch.producer_id(),   batch.producer_epoch(), batch.base_sequence(),
                    batch.last_sequence(), batch.base_offset(),    timestamp};
  if (batch.base_sequence() == kNoSequence) out.last_sequence = kNoSequence;
  if (batch.is_control()) {
    const auto marker = ParseEndMarker(batch);
    if (!marker.ok()) return marker.error();
    out.kind = marker->commit ? BatchKind::kCommit : BatchKind::kAbort;
    out.coordinator_epoch = marker->coordinator_epoch;
  } else if (batch.is_transactional()) {
    out.kind = BatchKind::kTransactional;
  }
  return out;
}

ProducerBatch ToProducerBatch(const BatchInfo& info, Offset base_offset, WallTime timestamp) {
  ProducerBatch out{info.producer_id,   info.producer_epoch, info.base_sequence,
                    info.last_sequence, base_offset,         timestamp};
  if (info.marker) {
    out.kind = info.marker->commit ? BatchKind::kCommit : BatchKind::kAbort;
    out.coordinator_epoch = info.marker->coordinator_epoch;
  } else if (info.transactional) {
    out.kind = BatchKind::kTransactional;
  }
  return out;
}

void ProducerStateTable::Entry::Apply(const ProducerBatch& batch) {
  if (batch.epoch != epoch) {  // a new epoch starts its sequences anew (KIP-360)
    epoch = batch.epoch;
    size = 0;
  }
  last_timestamp = batch.timestamp;
  newest_at = batch.base_offset;
  if (batch.is_marker()) {
    coordinator_epoch = std::max(coordinator_epoch, batch.coordinator_epoch);
    open_since = kNowhere;
    return;
  }
  if (batch.kind == BatchKind::kTransactional && !is_open()) open_since = batch.base_offset;
  if (batch.first_sequence != kNoSequence) Remember(batch);  // a coordinator of groups writes without
}

void ProducerStateTable::Entry::Remember(const ProducerBatch& batch) {
  if (size == kRememberedBatches) {
    std::move(batches.begin() + 1, batches.end(), batches.begin());
    --size;
  }
  batches[size++] = {batch.first_sequence, batch.last_sequence, batch.base_offset};
}

const ProducerStateTable::Entry* ProducerStateTable::Find(ProducerId producer_id) const {
  if (auto it = overlay_.find(producer_id); it != overlay_.end()) return &it->second.entry;
  if (auto it = committed_.find(producer_id); it != committed_.end()) return &it->second;
  return nullptr;
}

Result<SequenceCheck> ProducerStateTable::Check(ProducerId producer_id, int16_t epoch, int32_t first_sequence,
                                                int32_t last_sequence, bool transactional) const {
  const Entry* entry = Find(producer_id);
  if (entry == nullptr) return CheckUnknown(producer_id, first_sequence);
  const std::string who = "producer " + std::to_string(producer_id.value);
  if (epoch < entry->epoch) {
    return Error{ErrorCode::kInvalidProducerEpoch, who + " has epoch " + std::to_string(epoch) + ", epoch " +
                                                       std::to_string(entry->epoch) + " has been seen"};
  }
  if (entry->is_open() && !transactional)
    return Error{ErrorCode::kInvalidTransaction, who + " wrote outside of the transaction that it has open"};
  if (epoch > entry->epoch) {
    if (first_sequence == 0) return SequenceCheck{};
    return Error{ErrorCode::kOutOfOrderSequence, who + " begins epoch " + std::to_string(epoch) + " with sequence " +
                                                     std::to_string(first_sequence) + ", not 0"};
  }
  for (size_t i = 0; i < entry->size; ++i) {
    const Remembered& batch = entry->batches[i];
    if (batch.first_sequence != first_sequence || batch.last_sequence != last_sequence) continue;
    const bool committed = batch.base_offset < committed_end_;
    return SequenceCheck{committed ? SequenceVerdict::kDuplicateCommitted : SequenceVerdict::kDuplicatePending,
                         batch.base_offset};
  }
  if (Follows(entry->last_sequence(), first_sequence)) return SequenceCheck{};
  return Error{ErrorCode::kOutOfOrderSequence, who + " sent sequence " + std::to_string(first_sequence) + " after " +
                                                   std::to_string(entry->last_sequence())};
}

// Clients begin again with a new epoch when they are told. Were the batch appended, librdkafka would report those
// before it as written: it sends to a new leader before it takes back what the former one refused.
Result<SequenceCheck> ProducerStateTable::CheckUnknown(ProducerId producer_id, int32_t first_sequence) const {
  if (first_sequence <= 0 || producer_id <= newest_forgotten_) return SequenceCheck{};
  return Error{ErrorCode::kUnknownProducer, "nothing before sequence " + std::to_string(first_sequence) +
                                                " of producer " + std::to_string(producer_id.value) + " is here"};
}

Result<SequenceCheck> ProducerStateTable::CheckMarker(ProducerId producer_id, int16_t epoch, int32_t coordinator_epoch,
                                                      bool epoch_is_new) const {
  const Entry* entry = Find(producer_id);
  if (entry == nullptr) return SequenceCheck{};
  const std::string who = "producer " + std::to_string(producer_id.value);
  if (epoch < entry->epoch) {
    return Error{ErrorCode::kInvalidProducerEpoch, "a marker of epoch " + std::to_string(epoch) + " of " + who +
                                                       ", epoch " + std::to_string(entry->epoch) + " has been seen"};
  }
  if (coordinator_epoch < entry->coordinator_epoch) {
    return Error{ErrorCode::kTransactionCoordinatorFenced,
                 "a marker of coordinator epoch " + std::to_string(coordinator_epoch) + " for " + who + ", " +
                     std::to_string(entry->coordinator_epoch) + " has been seen"};
  }
  if (entry->is_open() && epoch_is_new && epoch == entry->epoch) {
    return Error{
        ErrorCode::kInvalidProducerEpoch,
        "a late marker of " + who + ", which has begun the next transaction with its epoch " + std::to_string(epoch)};
  }
  if (entry->is_open() || epoch > entry->epoch) return SequenceCheck{};
  const bool committed = entry->newest_at < committed_end_;
  return SequenceCheck{committed ? SequenceVerdict::kDuplicateCommitted : SequenceVerdict::kDuplicatePending,
                       entry->newest_at};
}

bool ProducerStateTable::HasOpenTransaction(ProducerId producer_id, int16_t epoch) const {
  const Entry* entry = Find(producer_id);
  return entry != nullptr && entry->is_open() && entry->epoch == epoch;
}

void ProducerStateTable::AppendPending(const ProducerBatch& batch) {
  CHRONIK_CHECK(batch.producer_id > kNoProducerId) << "a batch without a producer id";
  CHRONIK_CHECK(batch.base_offset >= committed_end_ &&
                (pending_.empty() || batch.base_offset > pending_.back().base_offset))
      << "batch at " << batch.base_offset << " does not lie behind what is known";
  pending_.push_back(batch);
  Overlay(batch);
}

void ProducerStateTable::Overlay(const ProducerBatch& batch) {
  auto [it, added] = overlay_.try_emplace(batch.producer_id);
  if (added) {
    if (auto committed = committed_.find(batch.producer_id); committed != committed_.end()) {
      it->second.entry = committed->second;
    }
  }
  it->second.entry.Apply(batch);
  ++it->second.pending;
}

void ProducerStateTable::Commit(Offset end) {
  committed_end_ = std::max(committed_end_, end);
  while (!pending_.empty() && pending_.front().base_offset < committed_end_) {
    CommitOne(pending_.front());
    pending_.pop_front();
  }
}

void ProducerStateTable::CommitOne(const ProducerBatch& batch) {
  Entry& entry = committed_[batch.producer_id];
  const Offset open_since = entry.open_since;
  if (!entry.is_open()) by_last_batch_.erase(entry.newest_at);
  entry.Apply(batch);
  if (batch.is_marker() && open_since != kNowhere) {
    transactions_.End(batch.producer_id, open_since, batch.base_offset, batch.kind == BatchKind::kCommit);
  } else if (entry.open_since != open_since) {
    transactions_.Begin(entry.open_since);
  }
  if (!entry.is_open()) by_last_batch_.emplace(batch.base_offset, batch.producer_id);
  auto overlay = overlay_.find(batch.producer_id);
  if (--overlay->second.pending == 0) overlay_.erase(overlay);
  while (committed_.size() > max_producers_ && !by_last_batch_.empty()) Forget(by_last_batch_.begin()->second);
}

void ProducerStateTable::Forget(ProducerId producer_id) {
  newest_forgotten_ = std::max(newest_forgotten_, producer_id);
  auto it = committed_.find(producer_id);
  by_last_batch_.erase(it->second.newest_at);
  committed_.erase(it);
}

void ProducerStateTable::Truncate(Offset from) {
  CHRONIK_CHECK(from >= committed_end_) << "truncation at " << from << " below the commit at " << committed_end_;
  bool cut = false;
  while (!pending_.empty() && pending_.back().base_offset >= from) {
    pending_.pop_back();
    cut = true;
  }
  if (!cut) return;
  overlay_.clear();
  for (size_t i = 0; i < pending_.size(); ++i) Overlay(pending_[i]);
}

size_t ProducerStateTable::Expire(WallTime now, std::chrono::milliseconds max_age) {
  std::vector<ProducerId> expired;
  for (const auto& [producer_id, entry] : committed_) {
    const bool in_use = entry.is_open() || overlay_.contains(producer_id);
    if (entry.last_timestamp < now - max_age && !in_use) expired.push_back(producer_id);
  }
  for (const ProducerId producer_id : expired) Forget(producer_id);
  return expired.size();
}

bool ProducerStateTable::Remembers(ProducerId producer_id, Offset base_offset) const {
  const auto found = committed_.find(producer_id);
  if (found == committed_.end()) return false;
  const Entry& entry = found->second;
  return entry.newest_at == base_offset ||
         std::ranges::count(std::span(entry.batches).first(entry.size), base_offset, &Remembered::base_offset) > 0;
}

bool ProducerStateTable::ForgetOldest(WallTime idle_since) {
  const auto idle =
      std::ranges::find_if(by_last_batch_, [this](const auto& one) { return !overlay_.contains(one.second); });
  if (idle == by_last_batch_.end() || committed_.at(idle->second).last_timestamp > idle_since) return false;
  Forget(idle->second);
  return true;
}

ProducerStateTable ProducerStateTable::OnlyAbortedBefore(Offset end) const {
  std::vector<AbortedTransaction> aborted;
  const auto abort_at_end = [&](ProducerId producer_id, Offset first_offset) {
    if (first_offset < end) aborted.push_back({producer_id, first_offset, end - 1, Offset(0)});
  };
  for (const AbortedTransaction& transaction : transactions_.aborted()) {
    transaction.last_offset < end ? aborted.push_back(transaction)
                                  : abort_at_end(transaction.producer_id, transaction.first_offset);
  }
  for (const Description& producer : Describe()) {
    if (producer.open_since) abort_at_end(producer.producer_id, *producer.open_since);
  }
  ProducerStateTable table(max_producers_);
  table.committed_end_ = end;
  table.transactions_.Restore(std::move(aborted));
  return table;
}

std::vector<ProducerStateTable::Description> ProducerStateTable::Describe() const {
  std::map<ProducerId, const Entry*> all;
  for (const auto& [producer_id, entry] : committed_) all[producer_id] = &entry;
  for (const auto& [producer_id, overlay] : overlay_) all[producer_id] = &overlay.entry;
  std::vector<Description> out;
  out.reserve(all.size());
  for (const auto& [producer_id, entry] : all) {
    out.push_back({producer_id, entry->epoch, entry->last_sequence(), entry->last_timestamp, entry->coordinator_epoch,
                   entry->is_open() ? std::optional(entry->open_since) : std::nullopt});
  }
  return out;
}

void ProducerStateTable::EncodeEntry(const Entry& entry, std::vector<uint8_t>* out) const {
  Put(out, static_cast<int64_t>(entry.last_timestamp.time_since_epoch().count()));
  Put(out, entry.epoch);
  Put(out, entry.size);
  Put(out, entry.coordinator_epoch);
  Put(out, entry.newest_at.value);
  Put(out, entry.open_since.value);
  for (size_t i = 0; i < entry.size; ++i) {
    Put(out, entry.batches[i].base_offset.value);
    Put(out, entry.batches[i].first_sequence);
    Put(out, entry.batches[i].last_sequence);
  }
}

Bytes ProducerStateTable::Encode() const {
  constexpr size_t kEntryBytes = kProducerBytes + kTransactionBytes + kRememberedBatches * kBatchBytes;
  std::vector<uint8_t> out;
  out.reserve(kHeaderBytes + committed_.size() * kEntryBytes + 4 + transactions_.aborted().size() * kAbortedBytes +
              sizeof newest_forgotten_ + kCrcBytes);
  Put(&out, kSnapshotMagic);
  Put(&out, kProducerStateVersion);
  Put(&out, committed_end_.value);
  Put(&out, static_cast<uint32_t>(committed_.size()));
  for (const auto& [producer_id, entry] : committed_) {
    Put(&out, producer_id.value);
    EncodeEntry(entry, &out);
  }
  Put(&out, static_cast<uint32_t>(transactions_.aborted().size()));
  for (const AbortedTransaction& aborted : transactions_.aborted()) {
    Put(&out, aborted.producer_id.value);
    Put(&out, aborted.first_offset.value);
    Put(&out, aborted.last_offset.value);
    Put(&out, aborted.last_stable_offset.value);
  }
  Put(&out, newest_forgotten_.value);
  Put(&out, Crc32c(out));
  return Bytes::Copy(out);
}

Result<ProducerStateTable::Entry> ProducerStateTable::DecodeEntry(uint32_t version, ByteView* rest) {
  const bool with_transactions = version >= kFirstWithTransactions;
  if (rest->size() < kProducerBytes - 8 + (with_transactions ? kTransactionBytes : 0)) return Corrupt("cut short");
  Entry entry;
  entry.last_timestamp = WallTime(std::chrono::milliseconds(Take<int64_t>(rest)));
  entry.epoch = Take<int16_t>(rest);
  entry.size = Take<uint8_t>(rest);
  if (with_transactions) {
    entry.coordinator_epoch = Take<int32_t>(rest);
    entry.newest_at = Offset(Take<int64_t>(rest));
    entry.open_since = Offset(Take<int64_t>(rest));
  }
  if (entry.size > kRememberedBatches || (entry.size == 0 && !with_transactions)) return Corrupt("number of batches");
  if (rest->size() < entry.size * kBatchBytes) return Corrupt("cut short");
  for (size_t b = 0; b < entry.size; ++b) {
    entry.batches[b].base_offset = Offset(Take<int64_t>(rest));
    entry.batches[b].first_sequence = Take<int32_t>(rest);
    entry.batches[b].last_sequence = Take<int32_t>(rest);
  }
  if (!with_transactions) entry.newest_at = entry.batches[entry.size - 1u].base_offset;
  const bool batches_in_order = entry.size == 0 || entry.batches[entry.size - 1u].base_offset <= entry.newest_at;
  if (entry.newest_at < Offset(0) || entry.open_since < kNowhere || entry.open_since > entry.newest_at ||
      !batches_in_order) {
    return Corrupt("batch offset");
  }
  return entry;
}

Status ProducerStateTable::DecodeProducers(uint32_t version, ByteView* rest) {
  const auto producers = Take<uint32_t>(rest);
  ProducerId previous = kNoProducerId;
  std::set<Offset> newest;
  for (uint32_t i = 0; i < producers; ++i) {
    if (rest->size() < sizeof(int64_t)) return Corrupt("cut short");
    const ProducerId producer_id(Take<int64_t>(rest));
    if (producer_id <= previous) return Corrupt("producers out of order");
    previous = producer_id;
    const Result<Entry> entry = DecodeEntry(version, rest);
    if (!entry.ok()) return entry.error();
    if (entry->newest_at >= committed_end_ || !newest.insert(entry->newest_at).second) return Corrupt("batch offset");
    if (entry->is_open()) {
      transactions_.Begin(entry->open_since);
    } else {
      by_last_batch_.emplace(entry->newest_at, producer_id);
    }
    committed_.emplace_hint(committed_.end(), producer_id, *entry);
  }
  return {};
}

Status ProducerStateTable::DecodeAborted(ByteView* rest) {
  if (rest->size() < sizeof(uint32_t)) return Corrupt("cut short");
  const auto count = Take<uint32_t>(rest);
  if (rest->size() < count * kAbortedBytes) return Corrupt("number of aborted transactions");
  std::vector<AbortedTransaction> aborted(count);
  Offset previous(0);
  for (AbortedTransaction& transaction : aborted) {
    transaction.producer_id = ProducerId(Take<int64_t>(rest));
    transaction.first_offset = Offset(Take<int64_t>(rest));
    transaction.last_offset = Offset(Take<int64_t>(rest));
    transaction.last_stable_offset = Offset(Take<int64_t>(rest));
    if (transaction.last_offset < previous || transaction.last_offset >= committed_end_)
      return Corrupt("aborted transactions out of order");
    previous = transaction.last_offset;
  }
  transactions_.Restore(std::move(aborted));
  return {};
}

Result<ProducerStateTable> ProducerStateTable::Decode(ByteView snapshot, size_t max_producers) {
  if (snapshot.size() < kHeaderBytes + kCrcBytes) return Corrupt("cut short");
  ByteView rest = snapshot.first(snapshot.size() - kCrcBytes);
  if (Crc32c(rest) != LoadLittle<uint32_t>(snapshot.data() + rest.size())) return Corrupt("CRC");
  if (Take<uint32_t>(&rest) != kSnapshotMagic) return Corrupt("not one");
  const auto version = Take<uint32_t>(&rest);
  if (version == 0 || version > kProducerStateVersion)
    return Error{ErrorCode::kUnsupportedVersion, "producer state snapshot of version " + std::to_string(version)};
  ProducerStateTable table(max_producers);
  table.committed_end_ = Offset(Take<int64_t>(&rest));
  CHRONIK_RETURN_IF_ERROR(table.DecodeProducers(version, &rest));
  if (version >= kFirstWithTransactions) CHRONIK_RETURN_IF_ERROR(table.DecodeAborted(&rest));
  if (version >= kFirstWithForgotten) {
    if (rest.size() < sizeof(int64_t)) return Corrupt("cut short");
    table.newest_forgotten_ = ProducerId(Take<int64_t>(&rest));
  } else {
    table.newest_forgotten_ = ProducerId(std::numeric_limits<int64_t>::max());  // not known: any may have been
  }
  if (!rest.empty()) return Corrupt("bytes left over");
  while (table.committed_.size() > max_producers && !table.by_last_batch_.empty())
    table.Forget(table.by_last_batch_.begin()->second);
  return table;
}

}  // namespace chronik::records
