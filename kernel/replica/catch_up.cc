// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/catch_up.h"

#include <algorithm>
#include <utility>

namespace chronik::replica {
namespace {

constexpr uint64_t kFirstMessageBytes = 16 << 10;
constexpr uint64_t kEntryOverheadBytes = 64;

LogIndex PreviousOf(const raft::Message& append) { return std::get<raft::AppendRequest>(append.body).previous.index; }

}  // namespace

CatchUp::~CatchUp() {
  if (stage_ == Stage::kQueued && !ticket_) options_.recovery->Forget(this);
  if (ticket_) windows().Release(*ticket_);
  for (size_t i = 0; i < inflight_.size(); ++i) windows().Release(inflight_[i].ticket);
}

void CatchUp::Request(raft::Message append, bool urgent) {
  request_ = std::move(append);
  urgent_ = urgent;
  Advance();
}

void CatchUp::OnProgress(const raft::PeerStatus& follower) {
  for (; !inflight_.empty() && inflight_.front().last <= follower.match; inflight_.pop_front()) {
    windows().Acknowledged(inflight_.front().ticket, inflight_.front().time, executor_);
    follower_takes_ = true;
    patience_.Cancel();
  }
  if (!inflight_.empty() && inflight_.back().last >= follower.next) {  // the core has given them up
    for (; !inflight_.empty(); inflight_.pop_front()) windows().Release(inflight_.front().ticket);
    follower_takes_ = false;
    patience_.Cancel();
  }
  if (request_ && (PreviousOf(*request_) >= follower.next || PreviousOf(*request_) < follower.match)) request_.reset();
  AwaitAnswer();
  Advance();
}

void CatchUp::Advance() {
  if (stage_ != Stage::kNone || !request_ || (!follower_takes_ && !inflight_.empty())) return;
  stage_ = Stage::kQueued;
  if (urgent_) return AskWindow();
  options_.recovery->Ask(this, options_.group, to_, [this] {
    if (!request_ || host_.ReferToArchive(*request_)) return Abandon();
    AskWindow();
  });
}

void CatchUp::AskWindow() {
  const uint64_t bytes = options_.raft.max_append_bytes;
  ticket_ = windows().Ask({.to = to_,
                           .urgent = urgent_ || options_.group == kMetaGroup,
                           .bytes_max = follower_takes_ ? bytes : std::min(bytes, kFirstMessageBytes),
                           .executor = &executor_,
                           .granted = [weak = weak_from_this()](uint64_t granted) {
                             if (const auto self = weak.lock()) self->Read(granted);
                           }});
}

void CatchUp::Read(uint64_t max_bytes) {
  if (!request_) return Abandon();
  stage_ = Stage::kReading;
  AwaitAnswer();
  host_.ReadForFollower(*request_, max_bytes, [weak = weak_from_this()](RaftMessage append) {
    if (const auto self = weak.lock()) self->Send(std::move(append));
  });
}

void CatchUp::Send(RaftMessage append) {
  if (!request_ || !ticket_ || append.entries.empty() || PreviousOf(*request_) != PreviousOf(append.message))
    return Abandon();
  uint64_t bytes = 0;
  for (const log::Entry& entry : append.entries) bytes += entry.body.size();
  if (inflight_.empty()) patience_.Cancel();
  inflight_.push_back({*ticket_, append.entries.back().meta.index, executor_.Now()});
  windows().Charge(inflight_.back().ticket, bytes + (append.entries.size() * kEntryOverheadBytes));
  if (!urgent_) options_.recovery->Took(options_.group, to_, bytes);
  ticket_.reset();
  request_.reset();
  stage_ = Stage::kNone;
  AwaitAnswer();
  host_.SendToFollower(std::move(append), bytes);
}

// The core repeats its request if it still holds.
void CatchUp::Abandon() {
  if (ticket_) windows().Release(*ticket_);
  ticket_.reset();
  request_.reset();
  stage_ = Stage::kNone;
}

// Neither a silent follower nor a read that hangs may keep the window from other groups.
void CatchUp::AwaitAnswer() {
  if (patience_.pending() || (inflight_.empty() && stage_ != Stage::kReading)) return;
  patience_.Start(windows().Patience(to_), [this] {
    follower_takes_ = false;
    if (ticket_ && stage_ == Stage::kReading) windows().Charge(*ticket_, 0);
    for (size_t i = 0; i < inflight_.size(); ++i) windows().Charge(inflight_[i].ticket, 0);
  });
}

}  // namespace chronik::replica
