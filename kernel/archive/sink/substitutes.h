// SPDX-License-Identifier: Apache-2.0
// Reads a chunk that is gone from a later one that has the same entries, its substitute.
//
// A manifest can be older than the sink: that of a lagging replica, of a backup, or of a restored cluster whose
// original still runs. Its chunks may have been merged or uploaded anew since. A candidate is accepted only if its
// entries have the missing chunk's bounds, last term and size, so neither another branch nor a compacted copy is taken
// for it.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "kernel/archive/sink/chunk_reader.h"

namespace chronik::sink {

// The client's thread only.
class Substitutes final : public Cancellable {
 public:
  // The arguments outlive the object.
  Substitutes(SinkClient& client, ChunkReader& reader) : client_(client), reader_(reader) {}

  // As ChunkReader::Read.
  void Read(ChunkReader::Request request, Callback<Result<Block>> done);

 private:
  struct Search {
    StoredChunk missing;
    std::vector<Task> waiting;
    std::deque<archive::Object> candidates;  // the best is last
  };

  void ReadSubstitute(const StoredChunk& missing, archive::BlockQuery query, Callback<Result<Block>> done);
  void Find(const StoredChunk& missing, Task done);
  void TryNext(Search& search);
  void Compare(Search& search, const StoredChunk& candidate, LogIndex from, uint64_t bytes);
  void Finish(const Search& search);

  SinkClient& client_;
  ChunkReader& reader_;
  // By the key of the missing chunk.
  std::map<std::string, Search> searches_;
  std::map<std::string, StoredChunk> found_;
  std::map<std::string, Instant> searched_at_;
};

}  // namespace chronik::sink
