// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/store.h"

namespace chronik::stores {

Store::Store(size_t index, StoreOptions options, const std::vector<Executor*>& shards)
    : index_(index), options_(std::move(options)) {
  for (Executor* const shard : shards) lanes_.push_back({shard});
}

// The lane owns `done`, so that it runs and ends on its shard, whether the store answers or not.
template <class T, class Work>
void Store::Call(ShardId shard, Callback<T> done, Work work) {
  Lane& lane = lanes_[shard.value];
  if (lane.abandoned) return AnswerOn(*lane.executor, std::move(done))(*lane.abandoned);
  const auto waiting = std::make_shared<Callback<T>>(std::move(done));
  lane.calls[++lane.last_call] = [waiting](const Error& why) { (*waiting)(why); };
  const auto finish = [&lane, id = lane.last_call, callback = waiting.get()](T result) {
    if (const auto call = lane.calls.extract(id)) (*callback)(std::move(result));
  };
  CallOn<T>(*options_.control, *lane.executor, finish, std::move(work));
}

void Store::Start(uint32_t cluster_version, const Label& known, Callback<Result<std::vector<GroupId>>> done) {
  Call(ShardId(0), std::move(done), [this, cluster_version, known](auto answer) {
    log().SetClusterVersion(cluster_version);
    const Status started = options_.start(known);
    started.ok() ? answer(log().ListGroups()) : answer(started.error());
  });
}

void Store::SetClusterVersion(uint32_t version) {
  Call<Status>(
      ShardId(0), [](const Status&) {},
      [this, version](auto answer) {
        log().SetClusterVersion(version);
        answer(Status());
      });
}

// A plugin with much less room than its file system has a limit of its own.
void Store::Measure(Callback<Result<model::DiskSpace>> done) {
  Call(ShardId(0), std::move(done), [this](auto answer) {
    const model::DiskSpace disk = options_.space ? options_.space() : model::DiskSpace{};
    const chr_log_stats stats = log().stats();
    const auto free = static_cast<int64_t>(std::min<uint64_t>(stats.bytes_free, INT64_MAX / 2));
    const bool limited = free != 0 && (disk.total_bytes < 0 || free < disk.usable_bytes / 2);
    answer(limited ? model::DiskSpace{static_cast<int64_t>(stats.bytes_used) + free, free} : disk);
  });
}

void Store::Open(ShardId shard, GroupId group, bool create, Callback<Result<log::OpenedGroup>> done) {
  Call(shard, std::move(done), [=, this](auto answer) { answer(log().OpenGroup(group, shard, create)); });
}

void Store::Close(ShardId shard, log::GroupHandle handle, Callback<Status> done) {
  Call(shard, std::move(done), [this, handle](auto answer) {
    log().CloseGroup(handle);
    answer(Status());
  });
}

void Store::Destroy(ShardId shard, GroupId group, Callback<Status> done) {
  Call(shard, std::move(done), [this, group](auto answer) { log().DestroyGroup(group, std::move(answer)); });
}

void Store::SkipTerms(GroupId group, uint64_t terms, Callback<Status> done) {
  Open(ShardId(0), group, false, [this, terms, done = std::move(done)](const Result<log::OpenedGroup>& opened) mutable {
    if (!opened.ok()) return done(opened.error());
    auto close = [this, handle = opened->handle, done = std::move(done)](const Status& written) mutable {
      Close(ShardId(0), handle, [written, done = std::move(done)](const Status&) mutable { done(written); });
    };
    const raft::HardState& before = opened->bounds.hard_state;
    log().Submit(ShardId(0), opened->handle, {raft::HardState{before.term + terms, {}, before.commit}, {}},
                 std::move(close));
  });
}

void Store::Abandon(const Error& why) {
  for (uint32_t i = 0; i < lanes_.size(); ++i) {
    lanes_[i].executor->Post([this, i, why] {
      lanes_[i].abandoned = why;
      log().Abandon(ShardId(i), why);
      for (const auto& [id, fail] : std::exchange(lanes_[i].calls, {})) fail(why);
    });
  }
}

}  // namespace chronik::stores
