// SPDX-License-Identifier: Apache-2.0
// The lifecycle of one local replica, as a pure state machine. At most one action is in progress at a time, so closing
// cannot overtake opening, and a replica that is assigned again waits until its old log is deleted.
//
//   absent -> opening -> open -> closing -> deleting -> absent
//                |                  |
//                +----> failed <----+        (failed -> opening on kRetry)
#pragma once

#include <cstdint>

namespace chronik::partition {

class ReplicaLifecycle {
 public:
  enum class State : uint8_t { kAbsent, kOpening, kOpen, kClosing, kDeleting, kFailed };

  enum class Input : uint8_t {
    kAssign,    // the metadata assigns the replica to this node, or changes it
    kRemove,    // the metadata has ended this member of the group
    kRetry,     // try a failed replica again
    kReopen,    // close an open replica and open it again, for a move to another store
    kShutdown,  // close it and keep its data
    kOpened,    // kOpenLog succeeded
    kFailed,    // kOpenLog or kStart failed
    kClosed,    // kClose finished
    kDeleted,   // kDeleteLog finished
  };

  enum class Action : uint8_t { kNone, kOpenLog, kStart, kUpdate, kClose, kDeleteLog };

  Action Step(Input input);

  State state() const { return state_; }
  // The last attempt to open it failed.
  bool failed() const { return failed_; }
  // Nothing is in progress or pending, so the owner may forget this object.
  bool finished() const { return (state_ == State::kAbsent || state_ == State::kFailed) && (!assigned_ || shutdown_); }

 private:
  Action Next();

  State state_ = State::kAbsent;
  bool assigned_ = false;
  bool must_delete_ = false;  // the log on disk belongs to a member that has ended
  bool failed_ = false;
  bool shutdown_ = false;
};

}  // namespace chronik::partition
