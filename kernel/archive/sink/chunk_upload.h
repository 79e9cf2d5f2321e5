// SPDX-License-Identifier: Apache-2.0
// Writes one chunk to the sink, holding one block in memory at a time, and checks that the sink has it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/archive/chunk_builder.h"
#include "kernel/archive/sink/sink_client.h"
#include "kernel/archive/upload_planner.h"
#include "kernel/base/shared_budget.h"
#include "kernel/log/log_store.h"

namespace chronik::sink {

// The client's thread only. Destroying it aborts the upload.
class ChunkUpload final : public Cancellable {
 public:
  struct Source {
    // Reads about a block of entries.
    UniqueFunction<void(LogIndex from, log::ReadCallback done)> read;
    // Fails if the uploader was deposed. It runs just before the object becomes visible, so that a successor's sweep
    // comes after every orphan.
    UniqueFunction<void(Callback<Status> done)> confirm;
  };

  // `client` and `memory` outlive the upload. It borrows what is free of `memory`, to read several ranges back at once.
  ChunkUpload(SinkClient& client, SharedBudget& memory, std::string key, archive::Upload plan,
              const archive::ChunkBuilder& builder, Source source);
  ~ChunkUpload() { memory_.Release(loan_bytes_); }
  ChunkUpload(const ChunkUpload&) = delete;
  ChunkUpload& operator=(const ChunkUpload&) = delete;

  // Optional: sends the blocks ahead of Start, without making the object visible.
  void Prepare();
  // `done` may run inside the call, and may destroy the upload.
  void Start(Callback<Result<archive::Chunk>> done);

  const archive::Upload& plan() const { return plan_; }
  bool started() const { return static_cast<bool>(done_); }
  // The end and the size of the entries that the upload has read.
  LogIndex next_index() const { return next_; }
  uint64_t log_bytes() const { return log_bytes_; }

 private:
  // Returns a callback that ends the upload on a failure, and else calls `next`.
  template <class Next>
  Callback<Status> Then(Next next);
  void ReadBlock();
  void OnEntries(std::vector<log::Entry> entries);
  void WriteIndex();
  void ConfirmIfStarted();
  void Commit();
  void ReadBack();
  void OnReadBack(uint64_t position, uint64_t bytes, const Result<Bytes>& read);
  void Finish(Result<archive::Chunk> outcome);

  SinkClient& client_;
  SharedBudget& memory_;
  const std::string key_;
  const archive::Upload plan_;
  const std::shared_ptr<archive::ChunkBuilder> builder_;  // the worker's while it encodes a block
  Source source_;
  std::unique_ptr<Put> put_;
  LogIndex next_;
  uint64_t log_bytes_ = 0;
  bool complete_ = false;
  bool written_ = false;
  std::optional<Error> early_failure_;  // from before Start
  uint64_t loan_bytes_ = 0;
  uint64_t requested_end_ = 0;
  uint64_t checked_end_ = 0;
  uint32_t checked_crc_ = 0;
  std::map<uint64_t, Bytes> unchecked_;  // ranges that have overtaken an earlier one, by position
  Callback<Result<archive::Chunk>> done_;
};

}  // namespace chronik::sink
