// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/producer_id_allocator.h"

#include <utility>

namespace chronik::controller {
namespace {

constexpr int32_t kProducerIdBlock = 1000;  // as in Kafka
constexpr std::chrono::seconds kProducerIdTimeout{15};

}  // namespace

void ProducerIdAllocator::Allocate(Callback<Result<model::NewProducerId>> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  waiters_.push_back(std::move(done));
  ServeWaiters();
}

void ProducerIdAllocator::ServeWaiters() {
  while (!waiters_.empty() && next_ < end_) {
    auto waiter = std::move(waiters_.back());
    waiters_.pop_back();
    waiter(model::NewProducerId{std::exchange(next_, next_ + 1), 0});
  }
  if (waiters_.empty() || std::exchange(proposing_, true)) return;
  metadata_.Propose(metadata::AllocateProducerIds{context_.self(), kProducerIdBlock}, kProducerIdTimeout,
                    [this](const Result<metadata::Effect>& effect) { OnBlock(effect); });
}

void ProducerIdAllocator::OnBlock(const Result<metadata::Effect>& effect) {
  proposing_ = false;
  if (!effect.ok()) {
    for (auto& waiter : std::exchange(waiters_, {})) waiter(effect.error());
    return;
  }
  const auto& block = std::get<metadata::ProducerIdsAllocated>(*effect);
  next_ = block.first;
  end_ = block.first + block.count;
  ServeWaiters();
}

}  // namespace chronik::controller
