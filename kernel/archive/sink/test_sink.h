// SPDX-License-Identifier: Apache-2.0
// A sink in memory on a virtual clock, whose calls fail, lie and come late as its owner decides.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kernel/archive/sink/sink.h"
#include "kernel/base/crc32c.h"

namespace chronik::sink {

// One process's connection to a bucket. The bucket outlives what was scheduled.
class TestSink final : public Sink {
 public:
  using Bucket = std::map<std::string, Bytes>;
  enum class Call : uint8_t { kWrite, kCommit, kGet, kList, kRemove };
  struct Fate {
    Duration delay{};
    bool fails = false;
    bool lost = false;                          // a commit or a removal has no effect
    bool garbled = false;                       // a commit stores, or a get returns, other bytes
    std::optional<Duration> effect_after = {};  // instead of just before the response
    std::optional<Duration> again_after = {};   // the request arrives a second time
  };
  using Schedule = std::function<void(Duration, Task)>;
  using Decide = std::function<Fate(Call, const std::string& key)>;

  TestSink(Bucket& bucket, Schedule schedule, Decide decide)
      : bucket_(bucket), schedule_(std::move(schedule)), decide_(std::move(decide)) {}
  ~TestSink() override { Disconnect(); }
  TestSink(const TestSink&) = delete;
  TestSink& operator=(const TestSink&) = delete;

  // The process is dead. Requests on their way take effect; nothing else does, and nothing is answered.
  void Disconnect() { *connected_ = false; }

  Result<std::unique_ptr<Put>> BeginPut(const std::string& key) override {
    return std::unique_ptr<Put>(std::make_unique<TestPut>(*this, key));
  }

  void Get(const std::string& key, uint64_t position, uint64_t bytes, Callback<Result<Bytes>> done) override {
    const Fate fate = decide_(Call::kGet, key);
    Respond(fate, std::move(done), [=, &bucket = bucket_]() -> Result<Bytes> {
      const auto object = bucket.find(key);
      if (object == bucket.end()) return Error{ErrorCode::kNotFound, "no such object"};
      const size_t size = object->second.size();
      if (position > size) return Error{ErrorCode::kOffsetOutOfRange, "beyond the object's end"};
      const Bytes range =
          object->second.Slice(position, bytes == 0 ? size - position : std::min(bytes, size - position));
      return fate.garbled ? Garble(range) : range;
    });
  }

  void List(const std::string& prefix, Visitor each, Callback<Status> done) override {
    Respond(decide_(Call::kList, prefix), std::move(done),
            [prefix, &bucket = bucket_, each = std::make_shared<Visitor>(std::move(each))] {
              for (auto at = bucket.lower_bound(prefix); at != bucket.end() && at->first.starts_with(prefix); ++at)
                (*each)({at->first, at->second.size()});
              return Status();
            });
  }

  void Remove(const std::string& key, Callback<Status> done) override {
    Change(decide_(Call::kRemove, key), std::move(done), [key, &bucket = bucket_] { bucket.erase(key); });
  }

  // Flips one bit in the middle.
  static Bytes Garble(const Bytes& bytes) {
    Bytes copy = Bytes::Copy(bytes.view());
    if (!copy.empty()) copy.unsafe_mutable_data()[copy.size() / 2] ^= 1;
    return copy;
  }

 private:
  class TestPut final : public Put {
   public:
    TestPut(TestSink& sink, std::string key) : sink_(sink), key_(std::move(key)) {}

    void Write(Bytes bytes, Callback<Status> done) override {
      written_.Append(std::move(bytes));
      sink_.Respond(sink_.decide_(Call::kWrite, key_), std::move(done), [] { return Status(); });
    }
    void Commit(uint64_t bytes, uint32_t crc, Callback<Status> done) override {
      const Bytes object = written_.Flatten();
      CHRONIK_CHECK(bytes == object.size() && crc == Crc32c(object)) << key_ << " is not what was written";
      const Fate fate = sink_.decide_(Call::kCommit, key_);
      sink_.Change(fate, std::move(done),
                   [&bucket = sink_.bucket_, key = key_, stored = fate.garbled ? Garble(object) : object] {
                     bucket[key] = stored;
                   });
    }

   private:
    TestSink& sink_;
    const std::string key_;
    ByteChain written_;
  };

  template <class T, class Compute>
  void Respond(const Fate& fate, Callback<Result<T>> done, Compute compute) {
    schedule_(fate.delay, [connected = connected_, fails = fate.fails, done = std::move(done), compute]() mutable {
      if (*connected) done(fails ? Result<T>(Error{ErrorCode::kStorage, "the sink is down"}) : compute());
    });
  }

  template <class Effect>
  void Change(const Fate& fate, Callback<Status> done, Effect effect) {
    if (!*connected_) return;
    if (!fate.lost) schedule_(fate.effect_after.value_or(fate.delay), effect);
    if (fate.again_after) schedule_(*fate.again_after, effect);
    Fate response = fate;
    response.delay += Duration(1);
    Respond(response, std::move(done), [] { return Status(); });
  }

  Bucket& bucket_;
  const Schedule schedule_;
  const Decide decide_;
  const std::shared_ptr<bool> connected_ = std::make_shared<bool>(true);
};

}  // namespace chronik::sink
