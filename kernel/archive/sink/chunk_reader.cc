// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/chunk_reader.h"

#include <algorithm>

namespace chronik::sink {
namespace {

// A server spends far less on one request of 8 MiB than on eight small ones.
constexpr uint64_t kRequestBytesMax = 8 << 20;
constexpr uint64_t kRequestsAheadMin = 3;
constexpr uint64_t kAheadBytesMax = 6 * kRequestBytesMax;
constexpr uint64_t kSlotOverheadBytes = 512;
constexpr uint64_t kIndexGrowth = 8;  // of a block index when it is decoded
constexpr std::chrono::seconds kFailureShownFor{5};
constexpr std::chrono::seconds kReaderIdleAfter{2};
// A slow consumer would otherwise have the same blocks read ahead, and dropped, for each of its requests.
constexpr std::chrono::seconds kReadAheadKeptFor{30};

}  // namespace

std::vector<StoredChunk> LocateAhead(const std::string& cluster_id, GroupId group,
                                     std::span<const archive::Chunk> chunks) {
  constexpr size_t kChunksAhead = 32;
  std::vector<StoredChunk> ahead;
  uint64_t bytes = 0;
  for (const archive::Chunk& chunk : chunks.first(std::min(chunks.size(), kChunksAhead))) {
    ahead.push_back({archive::ChunkKey(cluster_id, group, chunk), chunk});
    bytes += chunk.log_bytes;
    if (bytes >= kAheadBytesMax) break;
  }
  return ahead;
}

ChunkReader::Slot ChunkReader::IndexSlot(const archive::Chunk& chunk) {
  Slot slot;
  slot.position = chunk.object_bytes - chunk.index_bytes;
  slot.stored_bytes = chunk.index_bytes;
  slot.memory_bytes = kSlotOverheadBytes + kIndexGrowth * chunk.index_bytes;
  slot.decode = [chunk](const Bytes& stored) -> Result<Part> {
    auto index = archive::DecodeBlockIndex(stored, chunk);
    if (!index.ok()) return index.error();
    return Part{std::make_shared<const archive::BlockIndex>(*std::move(index)), nullptr};
  };
  return slot;
}

ChunkReader::Slot ChunkReader::BlockSlot(const archive::BlockInfo& block) {
  Slot slot;
  slot.position = block.position;
  slot.stored_bytes = block.stored_bytes;
  slot.memory_bytes = kSlotOverheadBytes + block.plain_bytes + (block.last - block.first + 1) * sizeof(log::Entry);
  slot.decode = [block](const Bytes& stored) -> Result<Part> {
    auto entries = archive::DecodeBlock(stored, block);
    if (!entries.ok()) return entries.error();
    return Part{nullptr, std::make_shared<const std::vector<log::Entry>>(*std::move(entries))};
  };
  return slot;
}

void ChunkReader::Read(Request request, Callback<Result<Block>> done) {
  const Name index_name{request.chunk.key, kIndexPart};
  Slot index_slot = IndexSlot(request.chunk.chunk);
  auto read_block = [this, request = std::move(request), done = std::move(done)](const Result<Part>& read) mutable {
    if (!read.ok()) return done(read.error());
    const archive::BlockIndex& index = *read->index;
    const std::optional<size_t> found = archive::FindBlock(index, request.query);
    if (!found) return done(Block());
    Demand({request.chunk.key, *found}, BlockSlot(index[*found]),
           [done = std::move(done)](const Result<Part>& part) mutable {
             done(part.ok() ? Result(part->block) : part.error());
           });
    if (request.sequential) ReadAhead(request, index, *found);
  };
  Demand(index_name, std::move(index_slot), std::move(read_block));
}

void ChunkReader::Demand(const Name& name, Slot wanted, Callback<Result<Part>> done) {
  last_used_ = client_.executor().Now();
  if (!std::exchange(active_, true)) memory_.Join();
  AdjustLoan();
  const auto [found, added] = slots_.try_emplace(name, std::move(wanted));
  Slot& slot = found->second;
  if (std::exchange(slot.unread, false)) unread_bytes_ -= slot.memory_bytes;
  if (slot.part) {
    by_use_.splice(by_use_.end(), by_use_, slot.use);
    return done(*slot.part);
  }
  slot.waiting.push_back(std::move(done));
  if (added) queued_.push_back(name);
  StartQueued();
}

// Reserves a slot that the caller has to load. Returns false if there is no room.
bool ChunkReader::Prefetch(const Name& name, Slot wanted) {
  const uint64_t bytes = wanted.memory_bytes;
  if (!queued_.empty() || failure() || unread_bytes_ + bytes > limit_bytes_ / 2 || !MakeRoom(bytes)) return false;
  wanted.unread = true;
  unread_bytes_ += bytes;
  reserved_bytes_ += bytes;
  slots_.emplace(name, std::move(wanted));
  return true;
}

// From `block` on. `ahead_bytes` lie between it and the reader. Returns whether the end of the chunk was reached.
bool ChunkReader::PrefetchBlocks(const std::string& key, const archive::BlockIndex& index, size_t block,
                                 uint64_t& ahead_bytes) {
  const uint64_t request_bytes = std::min(kRequestBytesMax, limit_bytes_ / 2 / kRequestsAheadMin);
  while (block < index.size() && ahead_bytes + request_bytes <= std::min(kAheadBytesMax, limit_bytes_ / 2)) {
    if (slots_.contains({key, block})) {
      ahead_bytes += index[block++].plain_bytes;
      continue;
    }
    std::vector<Name> run;
    for (uint64_t bytes = 0; block < index.size() && !slots_.contains({key, block}); ++block) {
      bytes += index[block].plain_bytes;
      if ((!run.empty() && bytes > request_bytes) || !Prefetch({key, block}, BlockSlot(index[block]))) break;
      run.emplace_back(key, block);
      ahead_bytes += index[block].plain_bytes;
    }
    if (run.empty()) return false;
    Load(run);
  }
  return block == index.size();
}

void ChunkReader::ReadAhead(const Request& request, const archive::BlockIndex& index, size_t block) {
  // The reader is done with the block before, so that one is evicted before any that is still to be read.
  const auto before = block > 0 ? slots_.find({request.chunk.key, block - 1}) : slots_.end();
  if (before != slots_.end() && before->second.part) by_use_.splice(by_use_.begin(), by_use_, before->second.use);
  uint64_t ahead_bytes = 0;
  bool has_room = PrefetchBlocks(request.chunk.key, index, block + 1, ahead_bytes);
  for (const StoredChunk& next : request.following) {
    const Name name{next.key, kIndexPart};
    if (const auto known = slots_.find(name); known == slots_.end()) {
      if (!Prefetch(name, IndexSlot(next.chunk))) return;
      Load({name});
    } else if (const std::optional<Part> part = known->second.part) {
      by_use_.splice(by_use_.end(), by_use_, known->second.use);
      has_room = has_room && PrefetchBlocks(next.key, *part->index, 0, ahead_bytes);
    }
  }
}

void ChunkReader::Tick() {
  const Instant now = client_.executor().Now();
  if (by_use_.size() < slots_.size()) last_used_ = now;  // loads are on their way
  const bool idle = now - last_used_ >= (unread_bytes_ > 0 ? kReadAheadKeptFor : kReaderIdleAfter);
  if (idle && std::exchange(active_, false)) memory_.Leave();
  AdjustLoan();
  StartQueued();
}

// An idle reader keeps its blocks unless others read, and less than a share is left for them.
uint64_t ChunkReader::BytesDue() const {
  const uint64_t share = std::min(loan_bytes_max_, memory_.equal_share());
  if (active_) return share;
  return memory_.users() > 0 && memory_.available() < share ? 0 : reserved_bytes_;
}

void ChunkReader::AdjustLoan() {
  const uint64_t due = BytesDue();
  if (due > loan_bytes_) loan_bytes_ += memory_.TakeUpTo(due - loan_bytes_);
  limit_bytes_ = std::min(due, loan_bytes_);
  if (active_ && loan_bytes_ == limit_bytes_) return;  // a single block may stay above the limit
  MakeRoom(0);
  const uint64_t kept = std::clamp(reserved_bytes_, limit_bytes_, loan_bytes_);
  memory_.Release(std::exchange(loan_bytes_, kept) - kept);
}

bool ChunkReader::MakeRoom(uint64_t bytes) {
  while (reserved_bytes_ + bytes > limit_bytes_ && !by_use_.empty()) Erase(Name(by_use_.front()));
  return reserved_bytes_ + bytes <= limit_bytes_;
}

// A single load starts at any size.
void ChunkReader::StartQueued() {
  while (!queued_.empty() && (MakeRoom(slots_.at(queued_.front()).memory_bytes) || reserved_bytes_ == 0)) {
    reserved_bytes_ += slots_.at(queued_.front()).memory_bytes;
    Load({queued_.front()});
    queued_.pop_front();
  }
}

// `run` names reserved slots whose bytes follow each other in one object.
void ChunkReader::Load(const std::vector<Name>& run) {
  const uint64_t position = slots_.at(run.front()).position;
  const uint64_t bytes = slots_.at(run.back()).position + slots_.at(run.back()).stored_bytes - position;
  client_.Get(run.front().first, position, bytes, Guard([this, run, bytes](Result<Bytes> stored) {
                if (stored.ok() && stored->size() == bytes) return Decode(run, *std::move(stored));
                const Error cut_short{ErrorCode::kCorrupt, run.front().first + " is shorter than its manifest says"};
                for (const Name& name : run) OnLoaded(name, stored.ok() ? cut_short : stored.error());
              }));
}

// Each block of a run gets memory of its own, or one that is kept would keep all of them.
void ChunkReader::Decode(const std::vector<Name>& run, Bytes stored) {
  const uint64_t begin = slots_.at(run.front()).position;
  for (const Name& name : run) {
    Slot& slot = slots_.at(name);
    auto decode = [key = name.first, decode = std::move(slot.decode), shared = run.size() > 1,
                   bytes = stored.Slice(slot.position - begin, slot.stored_bytes)](auto answer) mutable {
      Result<Part> part = decode(shared ? Bytes::Copy(bytes.view()) : bytes);
      answer(part.ok() ? std::move(part) : Error{part.error().code, key + ": " + part.error().message});
    };
    CallOn<Result<Part>>(client_.worker(), client_.executor(),
                         Guard([this, name](Result<Part> part) { OnLoaded(name, std::move(part)); }),
                         std::move(decode));
  }
}

void ChunkReader::OnLoaded(const Name& name, Result<Part> part) {
  Slot& slot = slots_.at(name);
  std::vector<Callback<Result<Part>>> waiting = std::exchange(slot.waiting, {});
  if (part.ok()) {
    slot.part = *part;
    slot.use = by_use_.insert(by_use_.end(), name);
    failure_.reset();
  } else {
    Erase(name);
    failure_ = part.error();
    failed_at_ = client_.executor().Now();
  }
  for (Callback<Result<Part>>& done : waiting) done(part);
  StartQueued();
}

void ChunkReader::Erase(const Name& name) {
  const auto erased = slots_.extract(name);
  const Slot& slot = erased.mapped();
  reserved_bytes_ -= slot.memory_bytes;
  if (slot.unread) unread_bytes_ -= slot.memory_bytes;
  if (slot.part) by_use_.erase(slot.use);
}

std::optional<Error> ChunkReader::failure() const {
  return client_.executor().Now() - failed_at_ < kFailureShownFor ? failure_ : std::nullopt;
}

}  // namespace chronik::sink
