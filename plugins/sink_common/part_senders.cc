// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/part_senders.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace chronik_sink_common {
namespace {

size_t SenderLimit(const chronik::sdk::Host& host) {
  constexpr uint64_t kBudgetShare = 8;
  const uint64_t memory =
      std::min(static_cast<uint64_t>(host.GetInt("upload_memory")), host.BudgetBytes() / kBudgetShare);
  return memory / static_cast<uint64_t>(host.GetInt("part_bytes"));
}

}  // namespace

PartSenders::PartSenders(const chronik::sdk::Host& host) : limit_(SenderLimit(host)) {}

std::future<PartResult> PartSenders::Run(std::function<void()> send) {
  // The future keeps the task alive, so the task releases `send` and its part as soon as it has run.
  const auto task = std::make_shared<std::packaged_task<PartResult()>>([send = std::move(send)]() mutable {
    PartResult result;
    result.error.struct_size = sizeof(result.error);
    result.status = chronik::sdk::Guard(&result.error, std::exchange(send, nullptr));
    return result;
  });
  std::future<PartResult> sent = task->get_future();
  std::unique_lock lock(mutex_);
  if (busy_ == limit_) {
    lock.unlock();
    (*task)();
    return sent;
  }
  if (busy_ == started_) {
    pool_.Start(1);
    ++started_;
  }
  pool_.Post([this, task] {
    (*task)();
    const std::scoped_lock ended(mutex_);
    --busy_;
  });
  ++busy_;
  return sent;
}

}  // namespace chronik_sink_common
