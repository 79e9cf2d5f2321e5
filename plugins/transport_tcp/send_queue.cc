// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/send_queue.h"

#include <cstring>
#include <utility>

namespace chronik_transport_tcp {

namespace sdk = chronik::sdk;

namespace {

// Bytes whose lender wants them back.
class Copy : public sdk::RefCounted<Copy> {
 public:
  explicit Copy(size_t size) : bytes_(new std::byte[size]), size_(size) {}
  std::byte* data() { return bytes_.get(); }
  sdk::Buffer Adopt() { return sdk::Buffer::Adopt({bytes_.get(), size_, this}); }

 private:
  std::unique_ptr<std::byte[]> bytes_;
  size_t size_;
};

sdk::Buffer CopyOf(const void* data, size_t size) {
  auto* copy = new Copy(size);
  std::memcpy(copy->data(), data, size);
  return copy->Adopt();
}

OutFrame Sealed(Kind kind, uint64_t id, std::vector<sdk::Buffer> body, bool checksum) {
  Header header{.kind = kind, .has_body_crc = checksum, .id = id};
  for (const sdk::Buffer& part : body) {
    header.body_bytes += static_cast<uint32_t>(part.size());
    if (checksum) header.body_crc = Crc32c(part.bytes(), header.body_crc);
  }
  return {header, std::move(body), nullptr};
}

}  // namespace

void TakeBatch(std::deque<OutFrame>& from, std::vector<OutFrame>& batch) {
  constexpr size_t kTurnFrames = 64;
  size_t bytes = 0;
  for (const OutFrame& frame : batch) bytes += kHeaderBytes + frame.header.body_bytes;
  while (!from.empty() && batch.size() < kTurnFrames) {
    bytes += kHeaderBytes + from.front().header.body_bytes;
    if (!batch.empty() && bytes > kTurnBytes) return;
    batch.push_back(std::move(from.front()));
    from.pop_front();
  }
}

size_t TotalBytes(std::span<const chr_buf> bufs) {
  size_t bytes = 0;
  for (const chr_buf& buf : bufs) bytes += buf.size;
  return bytes;
}

OutFrame MakeFrame(Kind kind, uint64_t id, std::span<const chr_buf> bufs, bool checksum) {
  std::vector<sdk::Buffer> body;
  body.reserve(bufs.size());
  for (const chr_buf& buf : bufs) {
    if (buf.size == 0) continue;
    body.push_back(buf.owner != nullptr ? sdk::Buffer::Retain(buf) : CopyOf(buf.data, buf.size));
  }
  return Sealed(kind, id, std::move(body), checksum);
}

OutFrame MakeFrame(Kind kind, uint64_t id, std::string_view body) {
  std::vector<sdk::Buffer> parts;
  if (!body.empty()) parts.push_back(CopyOf(body.data(), body.size()));
  return Sealed(kind, id, std::move(parts), true);
}

chr_status SendQueue::Push(OutFrame frame) { return Append(frames_, std::move(frame)); }
chr_status SendQueue::PushUrgent(OutFrame frame) { return Append(urgent_, std::move(frame)); }

chr_status SendQueue::Append(std::deque<OutFrame>& queue, OutFrame frame) {
  {
    const std::scoped_lock lock(mutex_);
    if (closed_) return CHR_E_CLOSED;
    queue.push_back(std::move(frame));
    if (std::exchange(awake_, true)) return CHR_OK;
  }
  wake_();
  return CHR_OK;
}

size_t SendQueue::urgent_count() const {
  const std::scoped_lock lock(mutex_);
  return urgent_.size();
}

void SendQueue::Take(std::vector<OutFrame>& out) {
  const std::scoped_lock lock(mutex_);
  TakeBatch(urgent_, out);
  if (urgent_.empty()) TakeBatch(frames_, out);
  if (out.empty()) awake_ = false;
}

void SendQueue::Drop(const Stream& stream) {
  std::deque<OutFrame> dropped;  // released without the lock
  const std::scoped_lock lock(mutex_);
  std::deque<OutFrame> kept;
  for (OutFrame& frame : frames_) {
    const bool mine = frame.stream.get() == &stream;
    (mine ? dropped : kept).push_back(std::move(frame));
  }
  frames_ = std::move(kept);
}

void SendQueue::Close() {
  std::deque<OutFrame> dropped[2];
  const std::scoped_lock lock(mutex_);
  closed_ = true;
  dropped[0].swap(urgent_);
  dropped[1].swap(frames_);
}

}  // namespace chronik_transport_tcp
