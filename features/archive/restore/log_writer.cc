// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/log_writer.h"

#include <utility>

#include "features/archive/restore/blocking.h"
#include "kernel/raft/recover.h"
#include "kernel/replica/checkpoint.h"

namespace chronik::restore {
namespace {

constexpr ShardId kLane{0};
constexpr uint64_t kFlushBytes = 512 << 10;

}  // namespace

LogWriter::~LogWriter() {
  if (handle_ != nullptr) store_.CloseGroup(handle_);
}

template <class Call>
Status LogWriter::OnLane(Call call) {
  const auto post = [&](Callback<Status> done) {
    target_.lane.Post([call = std::move(call), done = std::move(done)]() mutable { call(std::move(done)); });
  };
  std::future<Status> done = Start<Status>(post);
  while (target_.yield && done.wait_for(Duration(0)) != std::future_status::ready) target_.yield();
  return done.get();
}

Status LogWriter::Create(GroupId group, archive::Position previous) {
  const auto opened = store_.OpenGroup(group, kLane, true);
  if (!opened.ok()) return opened.error();
  handle_ = opened->handle;
  end_ = previous;
  if (previous.index == LogIndex{}) return {};
  return OnLane([this](auto done) {
    store_.Reset(kLane, handle_, {end_.index, end_.term}, end_.offset, {term_, {}, end_.index}, std::move(done));
  });
}

Status LogWriter::Append(std::vector<log::Entry> entries) {
  for (log::Entry& entry : entries) {
    end_ = {entry.meta.index, entry.meta.term, entry.meta.next_offset()};
    const uint64_t fillers = store_.has_gaps() ? 0 : entry.meta.skipped;
    unwritten_bytes_ += entry.body.size() + (1 + fillers) * sizeof entry;
    unwritten_.push_back(std::move(entry));
    if (fillers > 0 && unwritten_bytes_ >= kFlushBytes) CHRONIK_RETURN_IF_ERROR(Flush());
  }
  return unwritten_bytes_ < kFlushBytes ? Status() : Flush();
}

// The first leader begins behind a gap in the terms, by which it finds that the log may have lost records.
Status LogWriter::Flush() {
  if (std::exchange(unwritten_bytes_, 0) == 0) return {};
  return OnLane([this](auto done) {
    store_.Submit(kLane, handle_,
                  {raft::HardState{raft::TermAfterLoss(term_), {}, end_.index}, std::exchange(unwritten_, {})},
                  std::move(done));
  });
}

Status LogWriter::Finish(ReplicaId voter, Bytes state) {
  CHRONIK_RETURN_IF_ERROR(Flush());
  const Bytes checkpoint = replica::EncodeCheckpoint({.applied = {end_.index, end_.term},
                                                      .next_offset = end_.offset,
                                                      .configurations = {{LogIndex{}, {{voter}, {}}}},
                                                      .state = std::move(state)});
  return OnLane([&](auto done) { store_.Checkpoint(kLane, handle_, checkpoint, std::move(done)); });
}

}  // namespace chronik::restore
