// SPDX-License-Identifier: Apache-2.0
// A cluster of whole brokers with a snapshot sink, on the virtual clock.
#pragma once

#include <gmock/gmock.h>

#include <algorithm>

#include "kernel/admin/health.h"
#include "kernel/archive/sink/test_sink.h"
#include "kernel/broker/test_cluster.h"
#include "kernel/records/record.h"

namespace chronik::broker {

class ArchiveFixture : public ClusterTest {
 protected:
  using Call = sink::TestSink::Call;
  static constexpr std::chrono::seconds kMaxDelay{5};
  static constexpr std::chrono::seconds kDeleteDelay{3};

  ArchiveFixture() {
    adjust_ = [this](model::Settings& settings, BrokerNode::Environment& environment) {
      settings.retention_check_interval = std::chrono::milliseconds(500);
      settings.cleaner_backoff = std::chrono::milliseconds(500);
      settings.balancer.mode = model::BalancerOptions::Mode::kOff;
      if (without_sink_.contains(settings.node_id.value)) return;
      settings.archive = {.enabled = true,
                          .chunk_bytes = 4000,
                          .chunk_entries = 1,
                          .block_bytes = 1000,
                          .max_delay = kMaxDelay,
                          .delete_delay = kDeleteDelay,
                          .cache_bytes = 40'000};
      if (adjust_archive_) adjust_archive_(settings.archive);
      environment.random_seed = [this](GroupId) { return ++last_random_; };
      auto& sink = sinks_[settings.node_id.value] = std::make_unique<sink::TestSink>(
          bucket_, [this](Duration delay, Task task) { network_thread_.Schedule(delay, std::move(task)); },
          [this](Call call, const std::string& key) {
            requests_.push_back(key);
            return fate_ ? fate_(call) : sink::TestSink::Fate{};
          });
      environment.sink = sink.get();
    };
  }
  ~ArchiveFixture() override {
    for (auto& [id, node] : nodes_) {
      if (node->broker) Stop(id);
    }
  }

  static Configs Tiered() { return {{"remote.storage.enable", "true"}, {"local.retention.bytes", "1"}}; }
  static std::string ValueAt(int64_t offset) { return std::to_string(offset) + std::string(300, '.'); }

  void Create(const Configs& configs = {}) {
    ref_ = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)}, configs);
    Until([&] { return Leader(1, "t", 0) == 1; });
  }
  // A batch for each record, 10 ms apart.
  void Write(int count, uint64_t at = 1) {
    for (int i = 0; i < count; ++i) ASSERT_FALSE(Produce(at, ref_, ValueAt(end_++)).error);
  }
  void Put(const std::string& key, const std::optional<std::string>& value) {
    records::BatchBuilder builder;
    builder.Add(network_thread_.WallNow(), AsBytes(key), value ? std::optional(AsBytes(*value)) : std::nullopt);
    model::ProduceRequest request;
    request.items.push_back({ref_, builder.Build()});
    bool acked = false;
    At(1).on(ShardId(0)).data.Produce(std::move(request), [&](const auto& outcomes) { acked = !outcomes[0].error; });
    Until([&] { return acked; });
  }
  const archive::Manifest& ManifestAt(uint64_t at) { return *At(at).manifest(ref_.group); }
  const replica::Replica& ReplicaAt(uint64_t at) { return *At(at).replica(ref_.group); }
  void AwaitArchived(uint64_t at = 1) {
    Until([&] { return ManifestAt(at).end.offset == ReplicaAt(at).high_watermark(); });
    threads_.Advance(std::chrono::seconds(1));
  }
  std::string KeyOf(const archive::Chunk& chunk) {
    return archive::ChunkKey(At(1).on(ShardId(0)).cluster.image()->cluster_id(), ref_.group, chunk);
  }
  void FlipBit(const std::string& key, size_t position) {
    std::string object(AsText(bucket_.at(key)));
    object.at(position) ^= 1;
    bucket_[key] = Bytes::Copy(AsBytes(object));
  }
  size_t ObjectsOfThePartition() const {
    return std::ranges::count_if(bucket_, [this](const auto& object) { return IsOfThePartition(object.first); });
  }
  bool IsOfThePartition(const std::string& key) const {
    return key.find(archive::PartitionPrefix("", ref_.group)) != std::string::npos;
  }
  // Reads from `from` to the end, and expects each record to be the one that Write made.
  void ExpectWhole(uint64_t at, int64_t from = 0) {
    while (from < end_) {
      const model::FetchOutcome read = Fetch(at, ref_, Offset(from));
      ASSERT_FALSE(read.error) << *read.error;
      ASSERT_FALSE(read.records.empty());
      const Bytes bytes = read.records.Flatten();
      for (ByteView rest = bytes; !rest.empty(); rest = rest.subspan(records::BatchView::Parse(rest)->size())) {
        auto records = records::RecordIterator::Open(*records::BatchView::Parse(rest), 1 << 20);
        ASSERT_TRUE(*records->Next());
        ASSERT_EQ(records->offset(), Offset(from));
        ASSERT_EQ(AsText(*records->record().value), ValueAt(from++));
      }
    }
  }
  std::optional<Error> SetConfig(const std::string& name, const std::string& value) {
    std::optional<model::Errors> errors;
    At(1)
        .on(ShardId(0))
        .topics.ChangeTopicConfigs({{"t", false, {{name, model::ConfigChange::How::kSet, value}}}}, false,
                                   std::chrono::seconds(5), [&](model::Errors said) { errors = std::move(said); });
    Until([&] { return errors.has_value(); });
    return errors->front();
  }
  // The reasons and warnings of the cluster's health, as "kind: message" lines.
  std::string Health(uint64_t at) {
    std::optional<model::ClusterReport> report;
    At(at).admin().DescribeCluster([&](model::ClusterReport said) { report = std::move(said); });
    threads_.Run();
    std::string lines;
    for (const auto& reasons : {admin::WhatIsWrong(*report, {}), admin::Warnings(*report, {})}) {
      for (const admin::Reason& reason : reasons) lines += std::string(reason.kind) + ": " + reason.message + "\n";
    }
    return lines;
  }
  double Counter(uint64_t at, const std::string& name) {
    return nodes_.at(at)->metrics.Counter("chronik_raft_snapshot_" + name + "_total", "").value();
  }
  void SinkIsDown() {
    fate_ = [](Call) { return sink::TestSink::Fate{.fails = true, .lost = true}; };
  }

  sink::TestSink::Bucket bucket_;
  std::map<uint64_t, std::unique_ptr<sink::TestSink>> sinks_;
  std::set<uint64_t> without_sink_;
  std::function<sink::TestSink::Fate(Call)> fate_;
  std::function<void(archive::Options&)> adjust_archive_;
  std::vector<std::string> requests_;
  uint64_t last_random_ = 0;
  model::PartitionRef ref_;
  int64_t end_ = 0;
};

}  // namespace chronik::broker
