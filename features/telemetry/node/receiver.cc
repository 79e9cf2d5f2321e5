// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/node/receiver.h"

#include <algorithm>
#include <deque>
#include <format>
#include <functional>
#include <utility>
#include <vector>

#include "kernel/host/abi_text.h"

namespace chronik::telemetry {
namespace {

constexpr size_t kBatchBytesMax = 3 << 20;  // with its labels, below the 4 MiB of gRPC, which collectors forward with

// One batch is being delivered, the plugin has a copy of it, and the next one gathers.
PushQueue::Limits LimitsOf(size_t bytes, bool takes_batches, Duration retry_timeout) {
  const size_t batch_bytes = takes_batches ? std::min(bytes / 3, kBatchBytesMax) : 0;
  return {.bytes = bytes - batch_bytes, .batch_bytes = batch_bytes, .retry_timeout = retry_timeout};
}

// A push as a plugin sees it. It borrows the original.
struct AbiPush : chr_client_push {
  explicit AbiPush(const Push& push) : chr_client_push{} {
    for (const auto& [name, value] : push.client) all_labels.push_back({host::ToAbi(name), host::ToAbi(value)});
    struct_size = sizeof(chr_client_push);
    label_count = static_cast<uint32_t>(all_labels.size());
    labels = all_labels.data();
    otlp = push.otlp.data();
    otlp_size = push.otlp.size();
  }

  std::vector<chr_client_label> all_labels;
};

}  // namespace

Receiver::Receiver(host::RunningPluginPtr<chr_client_metrics> instance, size_t bytes, Duration retry_timeout,
                   host::MetricsRegistry& metrics)
    : instance_(std::move(instance)),
      takes_batches_(instance_->Offers(&chr_client_metrics::deliver_many)),
      forwarder_(std::make_shared<Forwarder>(thread_, std::bind_front(&Receiver::Deliver, this),
                                             LimitsOf(bytes, takes_batches_, retry_timeout), metrics)) {}

Receiver::~Receiver() {
  stopping_ = true;
  instance_->Call("interrupt", &chr_client_metrics::interrupt, instance_->self());
  thread_.Stop();
}

Delivery Receiver::Deliver(std::span<const Push* const> batch) const {
  using enum Delivery::Kind;
  if (stopping_) return {kFailed, "the node is stopping"};
  if (const std::string failure = instance_->failure(); !failure.empty())
    return {kFailed, "the plugin has failed until a restart: " + Printable(failure)};
  std::deque<AbiPush> lent;
  std::vector<const chr_client_push*> pushes;
  for (const Push* push : batch) pushes.push_back(&lent.emplace_back(*push));
  host::AbiError error;
  uint64_t retry_after_ns = 0;
  const chr_status status =
      takes_batches_ ? instance_->CallBlocking(&chr_client_metrics::deliver_many, instance_->self(), pushes.data(),
                                               pushes.size(), &retry_after_ns, &error)
                     : instance_->CallBlocking(&chr_client_metrics::deliver, instance_->self(), pushes.front(), &error);
  if (status == CHR_OK) return {};
  if (status > 0) return {kFailed, std::format("the plugin breaks CM-1: deliver returned {}", status)};
  if (status == CHR_E_BUSY && takes_batches_)
    return {kRetry, error.text(), Duration(std::min<uint64_t>(retry_after_ns, Duration::max().count()))};
  return {status == CHR_E_INVALID ? kBadPush : kFailed, error.text()};
}

}  // namespace chronik::telemetry
