// SPDX-License-Identifier: Apache-2.0
// Log compaction's way to the log: whole entries, and other bodies for them.
#include <algorithm>
#include <utility>

#include "kernel/replica/replica.h"

namespace chronik::replica {

using log::Entry;

void Replica::ReadEntries(LogIndex from, uint64_t max_bytes, UniqueFunction<void(Result<std::vector<Entry>>)> done) {
  CHRONIK_CHECK(!closing_) << "group " << options_.group << " is closing and must not be read";
  ++operations_;
  ReadStore({.by = log::ReadBy::kIndex,
             .key = static_cast<int64_t>(from.value),
             .end_index = std::min(Readable(), durable_) + 1,
             .max_bytes = max_bytes},
            [this, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
              done(std::move(entries));
              OperationDone();
            });
}

void Replica::Rewrite(std::vector<Entry> entries, log::DoneCallback done) {
  CHRONIK_CHECK(!closing_) << "group " << options_.group << " is closing and must not be rewritten";
  ++operations_;
  rewrites_.push_back({std::move(entries), std::move(done)});
  if (rewrites_.size() == 1) RewriteNext();
}

// The local state says how far this log is compacted. A crash must not leave it beside a peer's entries. Before the
// group has started, only entries behind the checkpoint are repaired.
void Replica::ReplaceDamaged(std::vector<Entry> entries, log::DoneCallback done) {
  if (!checkpoints_.has_local_state() || !raft_) return Rewrite(std::move(entries), std::move(done));
  machine_.OnRepaired();
  SaveCheckpoint([this, entries = std::move(entries), done = std::move(done)](const Status& saved) mutable {
    if (closing_) return done(Error{ErrorCode::kShuttingDown, "this partition is closing"});
    saved.ok() ? Rewrite(std::move(entries), std::move(done)) : done(saved);
  });
}

// A store takes one rewrite of a group at a time, and a repair may come while the log is compacted.
void Replica::RewriteNext() {
  std::vector<Entry> entries = std::move(rewrites_.front().entries);
  std::vector<Entry> cached;  // what readers get from memory is to be the same
  for (const Entry& entry : entries) {
    if (tail_.At(entry.meta.index) != nullptr) cached.push_back(entry);
  }
  store_.Rewrite(options_.shard, handle_, std::move(entries), [this, cached = std::move(cached)](Status status) {
    for (size_t i = 0; status.ok() && i < cached.size(); ++i) tail_.Replace(cached[i]);
    log::DoneCallback done = std::move(rewrites_.front().done);
    rewrites_.pop_front();
    if (!rewrites_.empty()) RewriteNext();
    done(std::move(status));
    OperationDone();
  });
}

}  // namespace chronik::replica
