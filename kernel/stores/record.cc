// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/record.h"

#include <format>

#include "kernel/stores/catalog.h"

namespace chronik::stores {

void Record::Open(Callback<Result<Bytes>> done) {
  store_.Open(
      ShardId(0), kRecordGroup, true, [this, done = std::move(done)](const Result<log::OpenedGroup>& opened) mutable {
        if (!opened.ok()) return done(opened.error());
        if (opened->checkpoint_damage) return done(*opened->checkpoint_damage);
        handle_ = opened->handle;
        exists_ = !opened->checkpoint.empty();
        // The hard state is written after the first value, and so proves that there has been one.
        if (!exists_ && opened->bounds.hard_state.term != Term{})
          return done(
              Error{ErrorCode::kCorrupt, std::format("the checkpoint of group {} is gone", kRecordGroup.value)});
        done(opened->checkpoint);
      });
}

void Record::Write(Callback<Status> done) {
  waiting_.push_back(std::move(done));
  WriteNext();
}

void Record::WriteNext() {
  if (waiting_.empty() || std::exchange(writing_, true)) return;
  auto finish = [this, served = std::exchange(waiting_, {})](const Status& written) mutable {
    if (written.ok() && !stopped_ && !std::exchange(exists_, true))
      store_.log().Submit(ShardId(0), handle_, {raft::HardState{Term(1), {}, {}}, {}}, [](const Status&) {});
    for (Callback<Status>& done : served) done(written);
    writing_ = false;
    WriteNext();
  };
  if (stopped_) return finish(Error{ErrorCode::kShuttingDown, "the broker is stopping"});
  store_.log().Checkpoint(ShardId(0), handle_, encode_(), std::move(finish));
}

bool Record::Probe() {
  if (!exists_ || stopped_) return false;
  store_.log().Probe(ShardId(0), handle_, [](const Status&) {});
  return true;
}

}  // namespace chronik::stores
