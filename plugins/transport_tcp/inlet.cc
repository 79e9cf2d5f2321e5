// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/inlet.h"

#include <utility>

#include "plugins/transport_tcp/scaling.h"

namespace chronik_transport_tcp {

Admission Inlet::Admit(const Header& header, const Wake& wake) {
  const std::scoped_lock lock(mutex_);
  if (closed_) return Admission::kWait;
  const Admission admission = host_busy_ ? Admission::kWait : window_.Admit(header.id, header.body_bytes);
  if (admission == Admission::kWait) waiting_.push_back(wake);
  return admission;
}

void Inlet::Put(uint64_t number, chronik::sdk::Buffer body, const Wake& wake) {
  std::unique_lock lock(mutex_);
  if (closed_) return;
  work_ += WorkOf(body.size());
  window_.Put(number, std::move(body));
  DeliverAndUnlock(lock, wake);
}

void Inlet::Deliver(const Wake& wake) {
  std::unique_lock lock(mutex_);
  DeliverAndUnlock(lock, wake);
}

void Inlet::DeliverAndUnlock(std::unique_lock<std::mutex>& lock, const Wake& wake) {
  if (delivering_ || host_busy_ || window_.Front() == nullptr) return lock.unlock();
  delivering_ = true;
  while (!closed_ && !host_busy_ && window_.Front() != nullptr) {
    const chr_buf frame = window_.Front()->View();
    const uint64_t resumes_before = resumes_;
    lock.unlock();
    const bool taken = sink_.Frame(peer_, lane_, {&frame, 1}) != CHR_E_BUSY;
    lock.lock();
    if (taken) window_.Pop();
    host_busy_ = !taken && resumes_ == resumes_before;  // the host may resume before its refusal has returned
  }
  delivering_ = false;
  if (closed_) delivered_.notify_all();
  if (!host_busy_) return WakeAndUnlock(lock);
  waiting_.push_back(wake);
  lock.unlock();
}

void Inlet::WakeAndUnlock(std::unique_lock<std::mutex>& lock) {
  const std::vector<Wake> waiting = std::exchange(waiting_, {});
  lock.unlock();
  for (const Wake& wake : waiting) wake();
}

void Inlet::Resume() {
  std::unique_lock lock(mutex_);
  ++resumes_;
  host_busy_ = false;
  WakeAndUnlock(lock);
}

void Inlet::Close() {
  std::unique_lock lock(mutex_);
  closed_ = true;
  delivered_.wait(lock, [this] { return !delivering_; });
  window_.Clear();
  waiting_.clear();
}

uint64_t Inlet::work() const {
  const std::scoped_lock lock(mutex_);
  return work_;
}

bool Inlet::has_early_frames() const {
  const std::scoped_lock lock(mutex_);
  return window_.has_early_frames();
}

}  // namespace chronik_transport_tcp
