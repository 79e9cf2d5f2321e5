// SPDX-License-Identifier: Apache-2.0
// A base for objects whose asynchronous steps may complete after the object was cancelled or destroyed.
#pragma once

#include <memory>
#include <utility>

namespace chronik {

// Must be owned by a shared_ptr. One thread only; a guarded callback may be destroyed on any.
class Cancellable : public std::enable_shared_from_this<Cancellable> {
 protected:
  // Wraps `step` so that it does nothing once the object is cancelled or gone, and keeps the object alive while it
  // runs.
  template <class Step>
  auto Guard(Step step) {
    return [weak = weak_from_this(), step = std::move(step)](auto&&... arguments) mutable {
      if (const auto self = weak.lock(); self && !self->cancelled_)
        step(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  void Cancel() { cancelled_ = true; }
  bool cancelled() const { return cancelled_; }

 private:
  bool cancelled_ = false;
};

}  // namespace chronik
