// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/chunk_upload.h"

#include <algorithm>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/base/mutation.h"

namespace chronik::sink {
namespace {

constexpr uint64_t kReadBackBytes = 4 << 20;
constexpr uint64_t kReadBackLoanMax = 8 * kReadBackBytes;

}  // namespace

ChunkUpload::ChunkUpload(SinkClient& client, SharedBudget& memory, std::string key, archive::Upload plan,
                         const archive::ChunkBuilder& builder, Source source)
    : client_(client),
      memory_(memory),
      key_(std::move(key)),
      plan_(std::move(plan)),
      builder_(std::make_shared<archive::ChunkBuilder>(builder)),
      source_(std::move(source)),
      next_(plan_.first) {}

template <class Next>
Callback<Status> ChunkUpload::Then(Next next) {
  return Guard([this, next](const Status& status) { status.ok() ? next() : Finish(status.error()); });
}

void ChunkUpload::Start(Callback<Result<archive::Chunk>> done) {
  if (early_failure_) return done(*early_failure_);
  done_ = std::move(done);
  put_ ? ConfirmIfStarted() : Prepare();
}

void ChunkUpload::Prepare() {
  auto begun = client_.BeginPut(key_);
  if (!begun.ok()) return started() ? Finish(begun.error()) : void();  // Start tries again
  put_ = *std::move(begun);
  ReadBlock();
}

void ChunkUpload::ReadBlock() {
  source_.read(next_, Guard([this](Result<std::vector<log::Entry>> entries) {
                 if (!entries.ok()) return Finish(entries.error());
                 if (entries->empty()) return Finish(Error{ErrorCode::kOffsetOutOfRange, "the log ends too early"});
                 OnEntries(*std::move(entries));
               }));
}

void ChunkUpload::OnEntries(std::vector<log::Entry> entries) {
  size_t count = 0;
  while (count < entries.size() && !complete_) {
    const log::Entry& entry = entries[count++];
    log_bytes_ += entry.body.size();
    complete_ = plan_.EndsWith(entry.meta.index, log_bytes_);
  }
  entries.resize(count);
  next_ = entries.back().meta.index + 1;
  CallOn<Bytes>(
      client_.worker(), client_.executor(), Guard([this](Bytes block) {
        client_.Write(key_, *put_, std::move(block), Then([this] { complete_ ? WriteIndex() : ReadBlock(); }));
      }),
      [builder = builder_, entries = std::move(entries)](auto answer) { answer(builder->AddBlock(entries)); });
}

void ChunkUpload::WriteIndex() {
  client_.Write(key_, *put_, builder_->Finish(), Then([this] {
                  written_ = true;
                  ConfirmIfStarted();
                }));
}

void ChunkUpload::ConfirmIfStarted() {
  if (written_ && started()) source_.confirm(Then([this] { Commit(); }));
}

// Reading the index shows that the object exists and has its size.
void ChunkUpload::Commit() {
  client_.Commit(key_, *put_, builder_->chunk().object_bytes, builder_->object_crc(), Then([this] {
                   const archive::Chunk& chunk = builder_->chunk();
                   if (CHRONIK_MUTANT(put_is_believed)) return Finish(chunk);
                   requested_end_ = checked_end_ = plan_.read_back ? 0 : chunk.object_bytes - chunk.index_bytes;
                   const uint64_t more = (chunk.object_bytes - checked_end_) / kReadBackBytes * kReadBackBytes;
                   loan_bytes_ = memory_.TakeUpTo(std::min({more, kReadBackLoanMax, memory_.available() / 2}));
                   ReadBack();
                 }));
}

void ChunkUpload::ReadBack() {
  const uint64_t end = builder_->chunk().object_bytes;
  while (requested_end_ < end && requested_end_ - checked_end_ <= loan_bytes_) {
    const uint64_t bytes = std::min(kReadBackBytes, end - requested_end_);
    const uint64_t position = std::exchange(requested_end_, requested_end_ + bytes);
    client_.Get(key_, position, bytes,
                Guard([=, this](const Result<Bytes>& read) { OnReadBack(position, bytes, read); }));
  }
}

void ChunkUpload::OnReadBack(uint64_t position, uint64_t bytes, const Result<Bytes>& read) {
  const Error differs{ErrorCode::kCorrupt, key_ + ": the sink returns other bytes than it was given"};
  if (!read.ok() || read->size() != bytes) return Finish(read.ok() ? differs : read.error());
  unchecked_[position] = *read;
  while (const auto next = unchecked_.extract(checked_end_)) {
    checked_crc_ = Crc32c(next.mapped(), checked_crc_);
    checked_end_ += next.mapped().size();
  }
  archive::Chunk chunk = builder_->chunk();
  if (checked_end_ < chunk.object_bytes) return ReadBack();
  chunk.verified = plan_.read_back;
  Finish(checked_crc_ == (plan_.read_back ? builder_->object_crc() : chunk.index_crc) ? Result(chunk) : differs);
}

void ChunkUpload::Finish(Result<archive::Chunk> outcome) {
  Cancel();
  put_.reset();
  if (started()) return std::exchange(done_, nullptr)(std::move(outcome));
  early_failure_ = outcome.error();
}

}  // namespace chronik::sink
