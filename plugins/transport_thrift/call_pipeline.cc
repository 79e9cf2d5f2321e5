// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_thrift/call_pipeline.h"

#include <algorithm>

namespace chronik_transport_thrift {

void CallPipeline::Call(const std::vector<std::string>& frames) {
  constexpr size_t kCallsMax = 1024;  // their answers fit into the sockets' buffers while this thread writes
  size_t bytes = 0;
  for (const std::string& frame : frames) bytes += frame.size();
  frames.empty() ? node_.send_rest() : node_.send_deliver(frames, env_.checksums ? SumOf(frames) : 0);
  env_.counters.sent_bytes.Add(static_cast<double>(bytes));
  if (unanswered_.empty()) waiting_since_ = Clock::now();
  unanswered_bytes_ += unanswered_.emplace_back(bytes + (frames.size() * kFrameCostBytes));
  const size_t window = std::min<size_t>(kUnansweredBytesMax, env_.settings.max_queued_bytes);
  while (unanswered_bytes_ >= window || unanswered_.size() >= kCallsMax) {
    if (TakeAnswer() > 0) Drain();
  }
}

bool CallPipeline::AwaitWork(const Wake& wake) {
  using apache::thrift::transport::TTransportException;
  const std::chrono::nanoseconds timeout(env_.settings.idle_timeout_ns);
  while (!unanswered_.empty()) {
    const auto left = std::max(waiting_since_ + timeout - Clock::now(), Clock::duration::zero());
    const Link::Event event = link_.Wait(wake, static_cast<uint64_t>(left.count()));
    if (event == Link::Event::kReadable) {
      if (TakeAnswer() > 0) Drain();
    } else if (left == Clock::duration::zero()) {
      throw TTransportException(TTransportException::TIMED_OUT);
    } else if (event == Link::Event::kWoken) {
      return true;
    }
  }
  return link_.Wait(wake, env_.settings.idle_timeout_ns / 3) == Link::Event::kWoken;
}

void CallPipeline::Drain() {
  while (!unanswered_.empty()) TakeAnswer();
  while (untaken_frames_ > 0) untaken_frames_ = node_.rest();
}

int32_t CallPipeline::TakeAnswer() {
  untaken_frames_ = unanswered_.front() == 0 ? node_.recv_rest() : node_.recv_deliver();
  unanswered_bytes_ -= unanswered_.front();
  unanswered_.pop_front();
  waiting_since_ = Clock::now();
  return untaken_frames_;
}

}  // namespace chronik_transport_thrift
