// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/replica_lifecycle.h"

namespace chronik::partition {

ReplicaLifecycle::Action ReplicaLifecycle::Step(Input input) {
  switch (input) {
    case Input::kAssign:
      assigned_ = true;
      if (state_ == State::kOpen) return Action::kUpdate;
      break;
    case Input::kRemove:
      assigned_ = false;
      must_delete_ = true;
      break;
    case Input::kRetry:
      if (state_ == State::kFailed) state_ = State::kAbsent;
      break;
    case Input::kReopen:
      if (state_ != State::kOpen) break;
      state_ = State::kClosing;
      return Action::kClose;
    case Input::kShutdown: shutdown_ = true; break;
    case Input::kOpened:
      state_ = State::kOpen;
      failed_ = false;
      if (!must_delete_ && !shutdown_) return Action::kStart;
      break;
    case Input::kFailed:
      failed_ = true;
      if (state_ == State::kOpening) state_ = State::kFailed;
      break;
    case Input::kClosed: state_ = failed_ ? State::kFailed : State::kAbsent; break;
    case Input::kDeleted: state_ = State::kAbsent; break;
  }
  return Next();
}

ReplicaLifecycle::Action ReplicaLifecycle::Next() {
  if (state_ == State::kOpen && (must_delete_ || failed_ || shutdown_)) {
    state_ = State::kClosing;
    return Action::kClose;
  }
  if ((state_ == State::kAbsent || state_ == State::kFailed) && must_delete_) {
    state_ = State::kDeleting;
    must_delete_ = false;
    failed_ = false;
    return Action::kDeleteLog;
  }
  if (state_ == State::kAbsent && assigned_ && !shutdown_) {
    state_ = State::kOpening;
    return Action::kOpenLog;
  }
  return Action::kNone;
}

}  // namespace chronik::partition
