// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/sink_client.h"

#include <format>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/base/gather.h"

namespace chronik::sink {
namespace {

// Plugins retry for a minute before they fail. Operators and consumers hear of it sooner.
constexpr std::chrono::seconds kStalledAfter{10};

}  // namespace

template <class T>
Callback<Result<T>> SinkClient::Track(const std::string& key, Callback<Result<T>> done) {
  calls_.emplace(++last_call_, executor_.Now());
  auto finish = [this, call = last_call_, key, done = std::move(done)](Result<T> result) mutable {
    const Duration took = executor_.Now() - calls_.extract(call).mapped();
    monitor_.request_latency.Observe(std::chrono::duration<double, std::milli>(took).count());
    if (result.ok()) return done(std::move(result));
    monitor_.request_errors.Increment();
    const bool named = result.error().message.contains(key);
    done(Error{result.error().code, (named ? "" : key + ": ") + result.error().message});
  };
  return AnswerOn<Result<T>>(executor_, Guard(std::move(finish)));
}

void SinkClient::Write(const std::string& key, Put& put, Bytes bytes, Callback<Status> done) {
  monitor_.uploaded_bytes.Add(static_cast<double>(bytes.size()));
  put.Write(std::move(bytes), Track(key, std::move(done)));
}

void SinkClient::Commit(const std::string& key, Put& put, uint64_t bytes, uint32_t crc, Callback<Status> done) {
  put.Commit(bytes, crc, Track(key, std::move(done)));
}

void SinkClient::Get(const std::string& key, uint64_t position, uint64_t bytes, Callback<Result<Bytes>> done) {
  sink_.Get(key, position, bytes, Track<Bytes>(key, [this, done = std::move(done)](Result<Bytes> read) mutable {
              if (read.ok()) monitor_.downloaded_bytes.Add(static_cast<double>(read->size()));
              done(std::move(read));
            }));
}

void SinkClient::List(const std::string& prefix, Visitor each, Callback<Status> done) {
  sink_.List(prefix, std::move(each), Track(prefix, std::move(done)));
}

void SinkClient::Remove(std::vector<std::string> keys, Callback<Status> done) {
  if (keys.empty()) return done({});
  const bool idle = removals_.size() == 0;
  removals_.Add(std::move(keys), std::move(done));
  if (idle) RemoveSome();
}

void SinkClient::RemoveSome() {
  const std::vector<std::string> keys = removals_.Window();
  GatherAll<Status>(
      keys.size(),
      [this, begun = executor_.Now()](const std::vector<Status>& all) { OnRemoved(all, executor_.Now() - begun); },
      [&](size_t i, Callback<Status> slot) { sink_.Remove(keys[i], Track(keys[i], std::move(slot))); });
}

void SinkClient::OnRemoved(const std::vector<Status>& outcomes, Duration took) {
  std::vector<RemovalQueue::Job> ended = removals_.OnRemoved(outcomes, took);
  if (removals_.size() > 0) RemoveSome();
  for (RemovalQueue::Job& job : ended) job.done(job.status);
}

void SinkClient::Store(const std::string& key, Bytes bytes, Callback<Status> done) {
  auto begun = BeginPut(key);
  if (!begun.ok()) return done(begun.error());
  const uint64_t id = ++last_call_;
  Put& put = *(storing_[id] = *std::move(begun));
  auto finish = [this, id, key, bytes, done = std::move(done)](Status stored) mutable {
    storing_.erase(id);
    stored.ok() ? Compare(key, bytes, std::move(done)) : done(std::move(stored));
  };
  Write(key, put, bytes, [this, key, &put, bytes, finish = std::move(finish)](Status written) mutable {
    written.ok() ? Commit(key, put, bytes.size(), Crc32c(bytes), std::move(finish)) : finish(std::move(written));
  });
}

void SinkClient::Compare(const std::string& key, Bytes written, Callback<Status> done) {
  Get(key, 0, 0, [key, written = std::move(written), done = std::move(done)](const Result<Bytes>& read) mutable {
    if (!read.ok() || *read == written) return done(StatusOf(read));
    done(Error{ErrorCode::kCorrupt, key + ": the sink returns other bytes than it was given"});
  });
}

std::optional<Error> SinkClient::Stall() const {
  if (calls_.empty() || executor_.Now() - calls_.begin()->second < kStalledAfter) return std::nullopt;
  return Error{ErrorCode::kTimedOut,
               std::format("the snapshot sink has left a call unanswered for over {} s", kStalledAfter.count())};
}

void SinkClient::Stop() {
  Cancel();
  storing_.clear();
}

}  // namespace chronik::sink
