// SPDX-License-Identifier: Apache-2.0
// Reads blocks of chunks for one shard, through a cache in memory. Cached blocks and those on their way share one
// limit. Half of it at most is read ahead, several blocks with each request. Loads beyond the limit wait in arrival
// order.
//
// The limit is a loan from the node's memory for blocks. The shards that are reading get equal shares of that.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kernel/archive/block.h"
#include "kernel/archive/sink/sink_client.h"
#include "kernel/base/shared_budget.h"

namespace chronik::sink {

// A chunk and its object.
struct StoredChunk {
  std::string key;
  archive::Chunk chunk;
};

// The chunks at the front of `chunks` that are worth reading ahead: one large one, or many small ones.
std::vector<StoredChunk> LocateAhead(const std::string& cluster_id, GroupId group,
                                     std::span<const archive::Chunk> chunks);

using Block = std::shared_ptr<const std::vector<log::Entry>>;

// The client's thread only.
class ChunkReader final : public Cancellable {
 public:
  struct Request {
    StoredChunk chunk;
    archive::BlockQuery query;
    bool sequential = false;                  // the blocks behind it are read ahead
    std::vector<StoredChunk> following = {};  // and so are these; see LocateAhead
  };

  // `client` and `memory` outlive the reader, which borrows at most `loan_bytes_max`.
  ChunkReader(SinkClient& client, SharedBudget& memory, uint64_t loan_bytes_max)
      : client_(client), memory_(memory), loan_bytes_max_(loan_bytes_max) {}

  // The block is null if none matches the query. `done` may run inside the call, and is dropped with the reader.
  void Read(Request request, Callback<Result<Block>> done);

  // Returns the memory that other shards need. Call it about once a second.
  void Tick();

  // The latest failure, until a load succeeds or some time has passed.
  std::optional<Error> failure() const;
  uint64_t reserved_bytes() const { return reserved_bytes_; }

 private:
  static constexpr size_t kIndexPart = SIZE_MAX;
  using Name = std::pair<std::string, size_t>;  // the object's key, and the number of a block or kIndexPart
  struct Part {
    std::shared_ptr<const archive::BlockIndex> index;
    Block block;
  };
  struct Slot {
    uint64_t position = 0;
    uint64_t stored_bytes = 0;
    uint64_t memory_bytes = 0;
    UniqueFunction<Result<Part>(const Bytes&)> decode;  // runs on the worker
    bool unread = false;                                // it was read ahead, and nobody has asked for it
    std::vector<Callback<Result<Part>>> waiting;
    std::optional<Part> part;
    std::list<Name>::iterator use;  // once it has `part`
  };

  static Slot IndexSlot(const archive::Chunk& chunk);
  static Slot BlockSlot(const archive::BlockInfo& block);
  void Demand(const Name& name, Slot wanted, Callback<Result<Part>> done);
  bool Prefetch(const Name& name, Slot wanted);
  bool PrefetchBlocks(const std::string& key, const archive::BlockIndex& index, size_t block, uint64_t& ahead_bytes);
  void ReadAhead(const Request& request, const archive::BlockIndex& index, size_t block);
  uint64_t BytesDue() const;
  void AdjustLoan();
  bool MakeRoom(uint64_t bytes);
  void StartQueued();
  void Load(const std::vector<Name>& run);
  void Decode(const std::vector<Name>& run, Bytes stored);
  void OnLoaded(const Name& name, Result<Part> part);
  void Erase(const Name& name);

  SinkClient& client_;
  SharedBudget& memory_;
  const uint64_t loan_bytes_max_;
  uint64_t loan_bytes_ = 0;  // above the limit only while loads from before it fell are on their way
  uint64_t limit_bytes_ = 0;
  bool active_ = false;  // it has joined `memory_`
  Instant last_used_{};
  uint64_t reserved_bytes_ = 0;  // of the slots that are loaded or loading
  uint64_t unread_bytes_ = 0;
  std::map<Name, Slot> slots_;
  std::list<Name> by_use_;  // the loaded slots, next to be evicted first
  std::deque<Name> queued_;
  std::optional<Error> failure_;
  Instant failed_at_{};
};

}  // namespace chronik::sink
