// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/outlet.h"

#include <algorithm>
#include <utility>

#include "plugins/transport_tcp/scaling.h"

namespace chronik_transport_tcp {

size_t Outlet::AddWriter(std::function<void()> wake) {
  const std::scoped_lock lock(mutex_);
  writers_.push_back({std::move(wake)});
  return writers_.size() - 1;
}

chr_status Outlet::Push(OutFrame frame) {
  std::unique_lock lock(mutex_);
  if (closed_) return CHR_E_CLOSED;
  if (unwritten_bytes_ > 0 && unwritten_bytes_ + frame.cost_bytes() > bytes_max_) {
    refused_ = true;
    return CHR_E_BUSY;
  }
  OutFrame& queued = frames_.emplace_back(std::move(frame));
  queued.header.id = next_number_++;
  unwritten_bytes_ += queued.cost_bytes();
  pushed_work_ += WorkOf(queued.header.body_bytes);
  Writer* const writer = ChooseWriterToWake();
  if (writer == nullptr) return CHR_OK;
  writer->awake = true;
  lock.unlock();
  writer->wake();
  return CHR_OK;
}

// A writer that is awake takes the frame with its next batch, which saves a wake-up and a system call.
Outlet::Writer* Outlet::ChooseWriterToWake() {
  const auto awake = static_cast<uint64_t>(std::ranges::count_if(writers_, &Writer::awake));
  if (pushed_work_ - taken_work_ < awake * kShareWork) return nullptr;
  for (size_t i = 0; i < writers_.size(); ++i) {
    Writer& writer = writers_[(turn_ + i) % writers_.size()];
    if (!writer.awake) return &writer;
  }
  return nullptr;
}

void Outlet::Take(size_t writer, std::vector<OutFrame>& out) {
  const std::scoped_lock lock(mutex_);
  TakeBatch(frames_, out);
  writers_[writer].awake = !out.empty();
  for (const OutFrame& frame : out) taken_work_ += WorkOf(frame.header.body_bytes);
  if (taken_work_ >= turn_ends_at_work_) {
    ++turn_;
    turn_ends_at_work_ = taken_work_ + kShareWork;
  }
}

bool Outlet::Written(std::span<const OutFrame> frames) {
  const std::scoped_lock lock(mutex_);
  for (const OutFrame& frame : frames) unwritten_bytes_ -= frame.cost_bytes();
  return !closed_ && unwritten_bytes_ <= bytes_max_ / 2 && std::exchange(refused_, false);
}

void Outlet::Close() {
  std::deque<OutFrame> dropped;  // released without the lock
  const std::scoped_lock lock(mutex_);
  closed_ = true;
  dropped.swap(frames_);
}

uint64_t Outlet::work() const {
  const std::scoped_lock lock(mutex_);
  return pushed_work_;
}

}  // namespace chronik_transport_tcp
