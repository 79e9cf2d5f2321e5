// SPDX-License-Identifier: Apache-2.0
#include "kernel/sink/chunk_upload.h"

#include <algorithm>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/base/mutation.h"

namespace chronik::sink {
namespace {

constexpr uint64_t kReadBackBytes = 4 << 20;

}  // namespace

ChunkUpload::ChunkUpload(SinkClient& client, std::string key, archive::Upload plan,
                         const archive::ChunkBuilder& builder, Source source)
    : client_(client),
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
  done_ = std::move(done);
  auto begun = client_.BeginPut(key_);
  if (!begun.ok()) return Finish(begun.error());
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
  client_.Write(key_, *put_, builder_->Finish(), Then([this] { source_.confirm(Then([this] { Commit(); })); }));
}

// Reading the index shows that the object exists and has its size.
void ChunkUpload::Commit() {
  client_.Commit(key_, *put_, builder_->chunk().object_bytes, builder_->object_crc(), Then([this] {
                   const archive::Chunk& chunk = builder_->chunk();
                   if (CHRONIK_MUTANT(put_is_believed)) return Finish(chunk);
                   ReadBack(plan_.read_back ? 0 : chunk.object_bytes - chunk.index_bytes, 0);
                 }));
}

// `crc` covers what was read back before `position`.
void ChunkUpload::ReadBack(uint64_t position, uint32_t crc) {
  archive::Chunk chunk = builder_->chunk();
  const Error differs{ErrorCode::kCorrupt, key_ + ": the sink returns other bytes than it was given"};
  if (position == chunk.object_bytes) {
    chunk.verified = plan_.read_back;
    return Finish(crc == (plan_.read_back ? builder_->object_crc() : chunk.index_crc) ? Result(chunk) : differs);
  }
  const uint64_t bytes = std::min(kReadBackBytes, chunk.object_bytes - position);
  client_.Get(key_, position, bytes, Guard([=, this](const Result<Bytes>& read) {
                if (!read.ok() || read->size() != bytes) return Finish(read.ok() ? differs : read.error());
                ReadBack(position + bytes, Crc32c(*read, crc));
              }));
}

void ChunkUpload::Finish(Result<archive::Chunk> outcome) {
  Cancel();
  put_.reset();
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace chronik::sink
