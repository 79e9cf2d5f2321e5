// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/evictable_write.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "kernel/server/buffers.h"

namespace chronik::server {

namespace asio = boost::asio;

EvictableWrite::EvictableWrite(Stream& stream, ServerState& server, ShardState& shard, ByteChain response,
                               std::unique_ptr<ResponseSource> source, Done done)
    : stream_(stream),
      server_(server),
      shard_(shard),
      response_(std::move(response)),
      size_(response_.size()),
      source_(std::move(source)),
      done_(std::move(done)) {}

EvictableWrite::~EvictableWrite() { StopHolding(); }

void EvictableWrite::Send() {
  for (SendPiece& piece : SplitForSending(response_, sent_, stream_.can_send_files())) {
    const boost::system::error_code error = Send(piece);
    if (error == asio::error::would_block) return AwaitSocket();
    if (error) return Finish(Outcome::kSocketFailed);
  }
  Finish(Outcome::kSent);
}

boost::system::error_code EvictableWrite::Send(SendPiece& piece) {
  const size_t end = sent_ + piece.size;
  std::span<asio::const_buffer> rest = piece.parts;
  while (sent_ < end) {
    boost::system::error_code error;
    const size_t bytes = piece.file ? stream_.SendFile(*piece.file, end - sent_, error)
                                    : stream_.WriteSome(rest, /*more=*/end < size_, error);
    if (piece.file && bytes == 0 && error != asio::error::would_block) {
      // Not every filesystem supports sendfile. If the socket has failed, the copy reports that.
      piece.file.reset();
      continue;
    }
    if (error) return error;
    if (piece.file) {
      piece.file->position += bytes;
      server_.sendfile_bytes->Add(static_cast<double>(bytes));
    }
    sent_ += bytes;
    last_progress_ = std::chrono::steady_clock::now();
    rest = SkipBytes(rest, bytes);
  }
  return {};
}

void EvictableWrite::AwaitSocket() {
  // A shard may use what the others leave, and always its equal share: it cannot evict their responses.
  const uint64_t total = server_.limits.evictable_bytes_max;
  const uint64_t of_others = server_.evictable_bytes.load(std::memory_order_relaxed) - shard_.responses.bytes();
  const uint64_t limit = std::max(total - std::min(total, of_others), total / server_.shards.size());
  held_ = shard_.responses.Add(*this, size_, limit);
  server_.bytes.fetch_add(size_, std::memory_order_relaxed);
  server_.evictable_bytes.fetch_add(size_, std::memory_order_relaxed);
  stream_.socket().async_wait(asio::ip::tcp::socket::wait_write,
                              [self = shared_from_this()](const boost::system::error_code& error) {
                                self->StopHolding();
                                error ? self->Finish(Outcome::kSocketFailed) : self->OnWritable();
                              });
}

void EvictableWrite::OnWritable() {
  if (!response_.empty()) return Send();
  // A reset by the client also makes the socket writable, and is not worth a read of the log.
  boost::system::error_code error;
  static_cast<void>(stream_.socket().remote_endpoint(error));
  if (error) return Finish(Outcome::kSocketFailed);
  source_->Rebuild([self = shared_from_this()](ByteChain response) {
    if (response.size() != self->size_) return self->Finish(Outcome::kRecordsGone);
    self->response_ = std::move(response);
    self->Send();
  });
}

void EvictableWrite::OnEvicted() {
  Uncharge();
  server_.evictions->Increment();
  response_ = ByteChain();
  source_->Release();
}

void EvictableWrite::StopHolding() {
  if (!held_) return;
  shard_.responses.Remove(*held_);
  Uncharge();
}

void EvictableWrite::Uncharge() {
  held_.reset();
  server_.bytes.fetch_sub(size_, std::memory_order_relaxed);
  server_.evictable_bytes.fetch_sub(size_, std::memory_order_relaxed);
}

void EvictableWrite::Finish(Outcome outcome) {
  Done done = std::exchange(done_, nullptr);
  done(outcome);
}

}  // namespace chronik::server
