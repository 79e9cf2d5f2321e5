// SPDX-License-Identifier: Apache-2.0
// Idempotent producers of one partition: what was appended last, so that a retry is recognised and a gap refused, and
// which of them have a transaction open. A function of the log alone; see KIP-98, KIP-360, KIP-890 and, for the rules
// as they are today, Kafka's ProducerAppendInfo.
//
// Two layers. The committed one follows the commit index and is what a snapshot holds. The overlay covers the
// uncommitted tail; it is cut back when the log is truncated. Check() sees both, so a retry that races its own first
// copy is caught. Every replica feeds both layers, so a new leader knows its uncommitted tail too. One thread at a
// time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/base/ring.h"
#include "kernel/records/batch.h"
#include "kernel/records/transaction_index.h"
#include "kernel/records/validate.h"

namespace chronik::records {

// How many batches back a duplicate is recognised: the most that a producer may have in flight (KIP-98, KAFKA-5494).
inline constexpr size_t kRememberedBatches = 5;
inline constexpr uint32_t kProducerStateVersion = 3;
inline constexpr int32_t kNoCoordinatorEpoch = -1;

enum class BatchKind : uint8_t { kData, kTransactional, kAbort, kCommit };  // the last two are markers

// A batch with a producer id, as it stands in the log.
struct ProducerBatch {
  ProducerId producer_id;
  int16_t epoch = kNoProducerEpoch;
  int32_t first_sequence = kNoSequence;
  int32_t last_sequence = kNoSequence;
  Offset base_offset;
  // When the batch was appended or, at a follower and after a restart, applied: what clients write into their records
  // says nothing of that. For Expire().
  WallTime timestamp = kNoTimestamp;
  BatchKind kind = BatchKind::kData;
  int32_t coordinator_epoch = kNoCoordinatorEpoch;  // of a marker

  bool is_marker() const { return kind == BatchKind::kAbort || kind == BatchKind::kCommit; }
};
// kCorrupt if it is a control batch that is no marker.
Result<ProducerBatch> ToProducerBatch(const BatchView& batch, WallTime timestamp);
ProducerBatch ToProducerBatch(const BatchInfo& info, Offset base_offset, WallTime timestamp);

enum class SequenceVerdict : uint8_t {
  kAccept,
  kDuplicateCommitted,  // answer with base_offset
  kDuplicatePending,    // wait for the batch at base_offset to commit, then answer with it; never append again
};

struct SequenceCheck {
  SequenceVerdict verdict = SequenceVerdict::kAccept;
  Offset base_offset;  // of the first copy; only for the two duplicates
};

class ProducerStateTable {
 public:
  // Beyond `max_producers` committed producers the one whose last batch is the oldest in the log is forgotten, which is
  // the same one on every replica. None with an open transaction is.
  explicit ProducerStateTable(size_t max_producers = 100000) : max_producers_(max_producers) {}

  // Whether a client's batch may be appended now. Kafka's rules:
  //   an older epoch                              kInvalidProducerEpoch
  //   one of the last 5 batches, same epoch       duplicate
  //   unknown producer                            must start at sequence 0, else kUnknownProducer: batches are missing,
  //                                               or those of a topic of the same name that was deleted
  //   one that may have been forgotten            accepted at any sequence (KAFKA-5435)
  //   newer epoch, or one that began with a marker must start at sequence 0, else kOutOfOrderSequence
  //   outside of the open transaction             kInvalidTransaction
  //   same epoch                                  must follow on (2^31-1 is followed by 0), else kOutOfOrderSequence.
  // A repeat older than the 5 remembered batches, or one that overlaps in part, is kOutOfOrderSequence as well.
  Result<SequenceCheck> Check(ProducerId producer_id, int16_t epoch, int32_t first_sequence, int32_t last_sequence,
                              bool transactional = false) const;
  // Whether a marker may be written now: kInvalidProducerEpoch, kTransactionCoordinatorFenced if a newer one was.
  // kDuplicateCommitted, kDuplicatePending: it changes nothing, as nothing is open and the epoch is known; the offset
  // is that of the producer's newest batch.
  // epoch_is_new: no batch of the transaction that it ends has its epoch. One that is open with it is a later one, and
  // the marker is late: kInvalidProducerEpoch (KIP-890).
  Result<SequenceCheck> CheckMarker(ProducerId producer_id, int16_t epoch, int32_t coordinator_epoch,
                                    bool epoch_is_new) const;
  // With that epoch, committed or pending.
  bool HasOpenTransaction(ProducerId producer_id, int16_t epoch) const;
  bool Knows(ProducerId producer_id) const { return Find(producer_id) != nullptr; }
  // The offset of the newest batch of a producer that is known.
  Offset NewestOffsetOf(ProducerId producer_id) const { return Find(producer_id)->newest_at; }

  // A batch was appended behind everything known so far. Not checked again: the leader did that, followers obey.
  void AppendPending(const ProducerBatch& batch);
  // Everything below `end` (exclusive: the high watermark) is committed. Going back is ignored.
  void Commit(Offset end);
  // The log was cut: nothing at or above `from` exists any more. `from` is not below the last Commit().
  void Truncate(Offset from);
  void DropPending() { Truncate(committed_end_); }

  // Forgets committed producers without pending batches whose last batch is older than `max_age` (Kafka's
  // producer.id.expiration.ms). Returns how many.
  size_t Expire(WallTime now, std::chrono::milliseconds max_age);
  // Forgets the committed producer that has been idle longest. False if all are in use, or it has written after that
  // time.
  bool ForgetOldest(WallTime idle_since = WallTime::max());

  // Whether a replica that applies the log anew needs this committed batch or marker to know its producer.
  bool Remembers(ProducerId producer_id, Offset base_offset) const;
  ProducerId newest_forgotten() const { return newest_forgotten_; }
  // The log has lost the batches of some producers up to this one.
  void NoteForgotten(ProducerId newest) { newest_forgotten_ = std::max(newest_forgotten_, newest); }

  size_t committed_producers() const { return committed_.size(); }
  size_t pending_batches() const { return pending_.size(); }
  Offset committed_end() const { return committed_end_; }
  // Of the committed layer.
  const TransactionIndex& transactions() const { return transactions_; }
  void TrimTransactions(Offset log_start) { transactions_.Trim(log_start); }
  // A table for a log that is applied again from `end` on. It knows only which records before `end` are aborted; those
  // of a transaction that is still open count as aborted.
  ProducerStateTable OnlyAbortedBefore(Offset end) const;

  // The remembered state of one producer, both layers, newest batch last; for DescribeProducers and tools.
  struct Description {
    ProducerId producer_id;
    int16_t epoch = kNoProducerEpoch;
    int32_t last_sequence = kNoSequence;
    WallTime last_timestamp = kNoTimestamp;
    int32_t coordinator_epoch = kNoCoordinatorEpoch;
    std::optional<Offset> open_since;  // the first offset of its transaction
  };
  std::vector<Description> Describe() const;  // ordered by producer id

  // Snapshot of the committed layer: own format, versioned, with a CRC; equal states give equal bytes. Decode reads
  // also version 1, which knew no transactions; it gives kCorrupt on damaged bytes and kUnsupportedVersion on a newer
  // format.
  Bytes Encode() const;
  static Result<ProducerStateTable> Decode(ByteView snapshot, size_t max_producers = 100000);

 private:
  static constexpr Offset kNowhere{-1};
  struct Remembered {
    int32_t first_sequence = kNoSequence;
    int32_t last_sequence = kNoSequence;
    Offset base_offset;
  };
  struct Entry {
    int16_t epoch = kNoProducerEpoch;
    uint8_t size = 0;                                    // 0: the epoch began with a marker
    int32_t coordinator_epoch = kNoCoordinatorEpoch;     // of the newest marker
    std::array<Remembered, kRememberedBatches> batches;  // oldest first
    WallTime last_timestamp = kNoTimestamp;
    Offset newest_at = kNowhere;   // of the newest batch, marker or not
    Offset open_since = kNowhere;  // first offset of the open transaction

    bool is_open() const { return open_since != kNowhere; }
    int32_t last_sequence() const { return size == 0 ? kNoSequence : batches[size - 1u].last_sequence; }
    void Apply(const ProducerBatch& batch);
    void Remember(const ProducerBatch& batch);
  };
  struct OverlayEntry {
    Entry entry;  // committed state plus this producer's pending batches
    size_t pending = 0;
  };

  const Entry* Find(ProducerId producer_id) const;
  Result<SequenceCheck> CheckUnknown(ProducerId producer_id, int32_t first_sequence) const;
  void Overlay(const ProducerBatch& batch);
  void CommitOne(const ProducerBatch& batch);
  void Forget(ProducerId producer_id);
  void EncodeEntry(const Entry& entry, std::vector<uint8_t>* out) const;
  static Result<Entry> DecodeEntry(uint32_t version, ByteView* rest);
  Status DecodeProducers(uint32_t version, ByteView* rest);
  Status DecodeAborted(ByteView* rest);

  size_t max_producers_;
  Offset committed_end_;
  // The highest id of all that were forgotten. Ids are given out in ascending order: who has a higher one is new.
  ProducerId newest_forgotten_ = kNoProducerId;
  std::map<ProducerId, Entry> committed_;
  std::map<Offset, ProducerId> by_last_batch_;  // of committed_ without those with an open transaction, by newest_at:
                                                // the order of eviction
  TransactionIndex transactions_;
  std::map<ProducerId, OverlayEntry> overlay_;
  Ring<ProducerBatch> pending_;  // ascending base_offset
};

}  // namespace chronik::records
