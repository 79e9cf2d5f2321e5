// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/substitutes.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <utility>

#include "kernel/base/async.h"

namespace chronik::sink {
namespace {

constexpr size_t kCandidatesMax = 8;
constexpr size_t kRememberedMax = 1024;
constexpr uint64_t kIndexBytesMax = 64 << 10;
constexpr std::chrono::seconds kSearchPause{5};  // clients retry far more often

std::vector<log::Entry> EntriesOf(const archive::Chunk& chunk, const std::vector<log::Entry>& block) {
  std::vector<log::Entry> entries;
  std::ranges::copy_if(block, std::back_inserter(entries), [&](const log::Entry& entry) {
    return chunk.first <= entry.meta.first_index() && entry.meta.index <= chunk.last;
  });
  return entries;
}

}  // namespace

void Substitutes::Read(ChunkReader::Request request, Callback<Result<Block>> done) {
  if (found_.contains(request.chunk.key)) return ReadSubstitute(request.chunk, request.query, std::move(done));
  auto on_read = [this, chunk = request.chunk, query = request.query,
                  done = std::move(done)](const Result<Block>& block) mutable {
    if (block.ok() || block.error().code != ErrorCode::kNotFound) return done(block);
    Find(chunk, [=, this, done = std::move(done)]() mutable {
      found_.contains(chunk.key) ? ReadSubstitute(chunk, query, std::move(done)) : done(block);
    });
  };
  reader_.Read(std::move(request), Guard(std::move(on_read)));
}

void Substitutes::ReadSubstitute(const StoredChunk& missing, archive::BlockQuery query, Callback<Result<Block>> done) {
  query.index = std::max(query.index, missing.chunk.first);
  auto cut = [this, missing, done = std::move(done)](const Result<Block>& block) mutable {
    if (!block.ok()) found_.erase(missing.key);
    if (!block.ok() || !*block) return done(block);
    const Block part = std::make_shared<std::vector<log::Entry>>(EntriesOf(missing.chunk, **block));
    done(part->empty() ? Block() : part);
  };
  reader_.Read({found_.at(missing.key), query}, Guard(std::move(cut)));
}

void Substitutes::Find(const StoredChunk& missing, Task done) {
  const auto searched = searched_at_.find(missing.key);
  if (searched != searched_at_.end() && client_.executor().Now() - searched->second < kSearchPause) return done();
  Search& search = searches_[missing.key];
  search.missing = missing;
  search.waiting.push_back(std::move(done));
  if (search.waiting.size() > 1) return;

  const auto candidates = std::make_shared<std::deque<archive::Object>>();
  const auto add = [candidates, chunk = missing.chunk](const archive::Object& object) {
    const auto key = archive::ParseKey(object.key);
    if (!key || key->term < chunk.uploaded_in || key->number > chunk.first.value) return;
    const auto first_of = [](const archive::Object& other) { return archive::ParseKey(other.key)->number; };
    candidates->insert(std::ranges::upper_bound(*candidates, key->number, {}, first_of), object);
    if (candidates->size() > kCandidatesMax) {
      // The nearest ones may all be copies of other missing chunks, which end too early.
      const auto plain = std::ranges::find_if(*candidates, [&](const archive::Object& other) {
        return !archive::IsMerged(archive::ParseKey(other.key)->nonce) && first_of(other) < chunk.first.value;
      });
      candidates->erase(plain != candidates->end() ? plain : candidates->begin());
    }
  };
  client_.List(missing.key.substr(0, missing.key.rfind('/')) + "/chunk-", add,
               Guard([this, &search, candidates](const Status&) {
                 search.candidates = std::move(*candidates);
                 std::ranges::stable_partition(search.candidates, [](const archive::Object& object) {
                   return !archive::IsMerged(archive::ParseKey(object.key)->nonce);
                 });
                 TryNext(search);
               }));
}

void Substitutes::TryNext(Search& search) {
  if (search.candidates.empty()) return Finish(search);
  const archive::Object object = search.candidates.back();
  search.candidates.pop_back();
  const uint64_t bytes = std::min(object.bytes, kIndexBytesMax);
  client_.Get(object.key, object.bytes - bytes, bytes, Guard([this, &search, object](const Result<Bytes>& end) {
                const LogIndex first(archive::ParseKey(object.key)->number);
                const auto chunk = end.ok() ? archive::DescribeChunk(*end, object.bytes, first) : end.error();
                if (!chunk.ok() || chunk->last < search.missing.chunk.last) return TryNext(search);
                Compare(search, {object.key, *chunk}, search.missing.chunk.first, 0);
              }));
}

// `bytes` are those of the entries before `from`.
void Substitutes::Compare(Search& search, const StoredChunk& candidate, LogIndex from, uint64_t bytes) {
  auto on_block = [=, this, &search](const Result<Block>& block) mutable {
    const archive::Chunk& wanted = search.missing.chunk;
    const auto entries = block.ok() && *block ? EntriesOf(wanted, **block) : std::vector<log::Entry>();
    if (entries.empty() || entries.front().meta.first_index() != from) return TryNext(search);
    for (const log::Entry& entry : entries) bytes += entry.body.size();
    const auto& last = entries.back().meta;
    if (last.index < wanted.last) return Compare(search, candidate, last.index + 1, bytes);
    if (last.term != wanted.last_term || last.next_offset() != wanted.next_offset || bytes != wanted.log_bytes)
      return TryNext(search);
    if (found_.size() >= kRememberedMax) found_.clear();
    found_[search.missing.key] = candidate;
    Finish(search);
  };
  reader_.Read({candidate, {.index = from}}, AnswerOn<Result<Block>>(client_.executor(), Guard(std::move(on_block))));
}

void Substitutes::Finish(const Search& search) {
  const auto ended = searches_.extract(search.missing.key);
  if (searched_at_.size() >= kRememberedMax) searched_at_.clear();
  searched_at_[ended.key()] = client_.executor().Now();
  for (Task& task : ended.mapped().waiting) task();
}

}  // namespace chronik::sink
