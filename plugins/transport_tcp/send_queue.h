// SPDX-License-Identifier: Apache-2.0
// The frames of the protocol and of streams that wait to be written on one connection. Their senders bound them. [any]
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <chronik/sdk/buffer.h>

#include "plugins/transport_tcp/wire.h"

namespace chronik_transport_tcp {

class Stream;

// A connection reads or writes no more at once, so that no lane waits long for another on the same thread.
inline constexpr size_t kTurnBytes = 256 << 10;

struct OutFrame {
  Header header;
  std::vector<chronik::sdk::Buffer> body;
  std::shared_ptr<Stream> stream;  // whose data this is, if it is a stream's

  size_t cost_bytes() const { return header.body_bytes + kFrameCostBytes; }
};

// Moves frames to `batch` until it has enough for a turn. An empty batch takes a frame of any size.
void TakeBatch(std::deque<OutFrame>& from, std::vector<OutFrame>& batch);
size_t TotalBytes(std::span<const chr_buf> bufs);
// Buffers with an owner are retained, others copied.
OutFrame MakeFrame(Kind kind, uint64_t id, std::span<const chr_buf> bufs, bool checksum);
OutFrame MakeFrame(Kind kind, uint64_t id, std::string_view body);

class SendQueue {
 public:
  // `wake` is called, on the pushing thread and without a lock, when something is there to be taken after nothing was.
  explicit SendQueue(std::function<void()> wake) : wake_(std::move(wake)) {}

  // Both return CHR_E_CLOSED after Close. An urgent frame overtakes the others.
  chr_status Push(OutFrame frame);
  chr_status PushUrgent(OutFrame frame);
  size_t urgent_count() const;

  // Moves one batch to `out`. If that stays empty, the next push wakes again.
  void Take(std::vector<OutFrame>& out);
  // Removes what is queued of a stream.
  void Drop(const Stream& stream);
  void Close();

 private:
  chr_status Append(std::deque<OutFrame>& queue, OutFrame frame);

  const std::function<void()> wake_;
  mutable std::mutex mutex_;
  std::deque<OutFrame> urgent_;
  std::deque<OutFrame> frames_;
  bool awake_ = false;
  bool closed_ = false;
};

}  // namespace chronik_transport_tcp
