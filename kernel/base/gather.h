// SPDX-License-Identifier: Apache-2.0
// Collects the outcomes of several asynchronous steps. One thread only: wrap a slot in AnswerOn to fill it from
// another.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "kernel/base/async.h"

namespace chronik {

template <class Outcome>
class Gather : public std::enable_shared_from_this<Gather<Outcome>> {
 public:
  // `count` > 0. `done` runs once, with the outcomes in the order of their slots.
  Gather(size_t count, Callback<std::vector<Outcome>> done)
      : outcomes_(count), missing_(count), done_(std::move(done)) {}

  void Put(size_t slot, Outcome outcome) {
    if (!done_) return;  // the deadline has passed
    outcomes_[slot] = std::move(outcome);
    if (--missing_ == 0) Finish();
  }

  Callback<Outcome> Slot(size_t slot) {
    return [self = this->shared_from_this(), slot](Outcome outcome) { self->Put(slot, std::move(outcome)); };
  }

  // Finishes after `timeout` at the latest. Missing outcomes then have their default value.
  void SetDeadline(Executor& executor, Duration timeout) {
    executor_ = &executor;
    deadline_ = executor.Schedule(timeout, [self = this->shared_from_this()] { self->Finish(); });
  }

 private:
  void Finish() {
    if (executor_ != nullptr) executor_->Cancel(deadline_);
    std::exchange(done_, nullptr)(std::move(outcomes_));
  }

  std::vector<Outcome> outcomes_;
  size_t missing_;
  Callback<std::vector<Outcome>> done_;
  Executor* executor_ = nullptr;
  Executor::TimerId deadline_ = 0;
};

// Calls `start(i, slot)` for each i below `count`, and `done` once every slot is filled: at once if there is none.
template <class Outcome, class Start>
void GatherAll(size_t count, Callback<std::vector<Outcome>> done, Start start) {
  if (count == 0) return done({});
  const auto gather = std::make_shared<Gather<Outcome>>(count, std::move(done));
  for (size_t i = 0; i < count; ++i) start(i, gather->Slot(i));
}

}  // namespace chronik
