// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/archive/moved_sink_check.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/archive/keys.h"
#include "kernel/base/gather.h"

namespace chronik::controller {

void MovedSinkCheck::Run(const metadata::ImagePtr& image, Callback<Status> done) {
  if (pending_.empty()) {
    image->ForEachTopic([this](const metadata::TopicPtr& topic) {
      for (const metadata::Partition& partition : topic->partitions) pending_.push_back(partition.group);
    });
  }
  CheckPending(image, std::move(done));
}

void MovedSinkCheck::CheckPending(const metadata::ImagePtr& image, Callback<Status> done) {
  constexpr size_t kConcurrentChecks = 32;
  if (pending_.empty())
    return done(found_chunk_ ? Status() : Error{ErrorCode::kNotFound, "this node knows no chunk to look for"});
  const size_t first = pending_.size() - std::min(pending_.size(), kConcurrentChecks);
  auto proceed = [this, image, first, done = std::move(done)](const std::vector<Status>& outcomes) mutable {
    const auto failed = std::ranges::find_if_not(outcomes, &Status::ok);
    if (failed != outcomes.end()) return done(*failed);
    pending_.resize(first);
    CheckPending(image, std::move(done));
  };
  GatherAll<Status>(pending_.size() - first, Guard(std::move(proceed)), [&](size_t i, Callback<Status> slot) {
    CheckReplica(*image, pending_[first + i], std::move(slot));
  });
}

// `done` never runs inside the call.
void MovedSinkCheck::CheckReplica(const metadata::MetadataImage& image, GroupId group, Callback<Status> done) {
  const auto place = image.FindGroup(group);
  const metadata::TopicPtr topic = place ? image.FindTopic(place->topic) : nullptr;
  if (!topic || std::ranges::count(topic->partitions[place->partition.value].Holders(), context_.self()) == 0)
    return AnswerOn(context_.executor, std::move(done))(Status());

  auto report = [name = std::format("{}-{}", topic->name, place->partition.value),
                 done = std::move(done)](const Status& status) mutable {
    done(status.ok()
             ? status
             : Error{status.error().code, std::format("the newest chunk of {}: {}", name, status.error().message)});
  };
  auto look_up = [this, report = std::move(report)](const Result<ChunkKey>& key) mutable {
    if (!key.ok() || !*key) return report(StatusOf(key));
    client_.Get(**key, 0, 1, Guard([this, report = std::move(report)](const Result<Bytes>& read) mutable {
      found_chunk_ = found_chunk_ || read.ok();
      report(StatusOf(read));
    }));
  };
  const partition::ShardState& shard = context_.shards.of(group);
  CallOn<Result<ChunkKey>>(shard.executor, context_.executor, Guard(std::move(look_up)),
                           [&shard, cluster_id = image.cluster_id(), group](auto answer) {
                             answer(NewestChunkKey(shard, cluster_id, group));
                           });
}

// Runs on the shard. After a start, the manifest is that of a checkpoint until the replica has applied its log.
Result<MovedSinkCheck::ChunkKey> MovedSinkCheck::NewestChunkKey(const partition::ShardState& shard,
                                                                const std::string& cluster_id, GroupId group) {
  const auto is_current = [](const replica::Replica& replica) {
    const raft::SoftState state = replica.soft_state();
    return replica.raft() != nullptr && state.leader != ReplicaId() && replica.applied().term == state.term &&
           replica.applied().index >= replica.raft()->commit_index();
  };
  const partition::Partition* const partition = shard.Find(group);
  if (partition == nullptr || !is_current(partition->replica()))
    return Error{ErrorCode::kOverloaded, "it is unknown until the replica on this node has caught up"};
  const std::vector<archive::Chunk>& chunks = partition->archive().manifest().chunks;
  return chunks.empty() ? ChunkKey() : archive::ChunkKey(cluster_id, group, chunks.back());
}

}  // namespace chronik::controller
