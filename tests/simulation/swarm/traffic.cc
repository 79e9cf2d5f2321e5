// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/traffic.h"

#include <algorithm>
#include <optional>

#include "kernel/base/endian.h"
#include "kernel/records/builder.h"
#include "tests/simulation/brokers/history.h"
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/queues.h"

namespace chronik::sim::swarm {
namespace {

// The metadata repeats the offset, which a recovery may lower.
groups::OffsetCommit CommitOf(const std::string& group, int64_t offset) {
  groups::OffsetCommit commit;
  commit.group = group;
  commit.topics = {{kPlainTopic, {{0, offset, -1, std::to_string(offset)}}}};
  return commit;
}

}  // namespace

void Traffic::Start(std::string flooded_topic) {
  phase_ = Phase::kRunning;
  flooded_topic_ = std::move(flooded_topic);
  for (int i = 0; i < 2; ++i) Spawn([this] { Produce(); });
  for (share::Holder member = 1; member <= 2 && world_.ledger.has_queues; ++member)
    Repeat(100ms, [this, member] { WorkOnQueues(world_, member); });
  if (world_.has_link) Repeat(150ms, [this] { world_.source.Change(); });
  if (!flooded_topic_.empty()) return;
  if (world_.Has(Feature::kTransactions)) Spawn([this] { RunTransactions(); });
  if (world_.Has(Feature::kGroups)) Spawn([this] { RunGroupMember(); });
  Repeat(600ms, [this] {
    const model::PartitionRef ref = world_.AnyPartition();
    CheckReplica(world_, client_, client_.AnySlot(), ref);
  });
}

void Traffic::StartProbers() {
  phase_ = Phase::kRunning;
  flooded_topic_.clear();
  for (const model::PartitionRef& ref : world_.Partitions()) {
    Spawn([this, ref] {
      while (phase_ == Phase::kRunning && Pause(600ms) && phase_ == Phase::kRunning) {
        Producer anonymous{{}, {{ref.group, -1}}};
        Send(NewBatch(anonymous, ref, 0));
      }
    });
  }
}

void Traffic::Spawn(Task body) {
  ++threads_;
  world_.scheduler.Spawn(process_, "client", [this, body = std::move(body)]() mutable {
    body();
    --threads_;
  });
}

void Traffic::Repeat(Duration longest_pause, std::function<void()> step) {
  Spawn([this, longest_pause, step = std::move(step)] {
    while (phase_ == Phase::kRunning && Pause(longest_pause) && phase_ == Phase::kRunning) step();
  });
}

void Traffic::End(Phase phase) {
  phase_ = phase;
  client_.Await("a client makes no progress", [this] { return threads_ == 0; });
}

void Traffic::RunFor(Duration duration) {
  Start();
  client_.Sleep(duration);
  Finish();
}

bool Traffic::Pause(Duration longest) {
  client_.Sleep(world_.random().Between(1ms, longest));
  return phase_ != Phase::kAbandoned;
}

// The keys in use move on, so that most deleted keys are never written again.
Traffic::Batch Traffic::NewBatch(Producer& producer, const model::PartitionRef& ref, uint64_t transaction) {
  Random& random = world_.random();
  Ledger::Partition& partition = world_.ledger.partitions.at(ref.group);
  records::BatchBuilder builder({.transactional = transaction != 0,
                                 .producer_id = producer.id.id,
                                 .producer_epoch = producer.id.epoch,
                                 .base_sequence = producer.sequences[ref.group]});
  Batch batch{ref, {}, {}, transaction != 0};
  for (uint64_t left = flooded_topic_.empty() ? random.Between(1, 3) : 40; left > 0; --left) {
    const uint64_t number = batch.numbers.emplace_back(++world_.last_number);
    const uint64_t newest_key = partition.records.size() / 3;
    const bool tombstone = random.OneIn(4);
    const uint64_t key = tombstone ? random.Below(newest_key + 1) : newest_key + random.Below(4);
    partition.records[number] = {key, tombstone, transaction, client_.Now()};
    const std::vector<uint8_t> value = brokers::ValueOf(number);
    const records::RecordHeader header{"n", ByteView(value).first(sizeof number)};
    builder.Add(process_.WallNow(), AsBytes(std::to_string(key)),
                tombstone ? std::nullopt : std::optional<ByteView>(value), {&header, 1});
  }
  producer.sequences[ref.group] += builder.record_count();
  batch.bytes = builder.Build();
  return batch;
}

bool Traffic::Send(const Batch& batch) {
  const GroupId group = batch.ref.group;
  const auto outcome =
      client_.Call<model::ProduceOutcome>(client_.LeaderOf(group), [this, batch](broker::Broker& broker, auto answer) {
        model::ProduceRequest request;
        request.timeout = 200ms;
        request.sender = std::make_shared<model::Sender>(model::Sender{std::to_string(batch.numbers.front()), {}, {}});
        if (batch.transactional) request.transaction = {kTransactionalId, true, true};
        request.items.push_back({batch.ref, Bytes::Copy(batch.bytes.view())});
        broker.data.Produce(std::move(request), [this, &broker, ref = batch.ref, answer](const auto& outcomes) {
          if (!outcomes.front().error) CheckCopies(ref, outcomes.front().base_offset, *broker.cluster.image());
          answer(outcomes.front());
        });
      });
  if (!Lives(group)) return true;
  world_.health.Note(group, "write", outcome && !outcome->error);
  if (outcome && outcome->error && world_.scheduler.trace().recording())
    world_.scheduler.trace().Line(client_.Now(),
                                  "produce to group " + std::to_string(group.value) + ": " + outcome->error->message);
  if (!outcome || outcome->error) return false;
  for (size_t i = 0; i < batch.numbers.size(); ++i)
    world_.Expect(world_.ledger.Place(group, batch.numbers[i], outcome->base_offset + static_cast<int64_t>(i)));
  for (const uint64_t number : batch.numbers) world_.ledger.partitions.at(group).records[number].acked = client_.Now();
  acked_at_[group] = client_.Now();
  world_.acked += batch.numbers.size();
  return true;
}

// A replica that has moved or lost its disk may have had the batch before that.
void Traffic::CheckCopies(const model::PartitionRef& ref, Offset offset, const metadata::MetadataImage& image) {
  const metadata::TopicPtr topic = image.FindTopic(ref.topic);
  if (!topic || topic->name != kStrictTopic) return;
  world_.Exercised(Feature::kMinInsync);
  const metadata::Partition& partition = topic->partitions[static_cast<size_t>(ref.partition.value)];
  const auto usable = std::ranges::count_if(partition.replicas, [&](NodeId node) { return !image.IsGivenUp(node); });
  const size_t wanted = std::min<size_t>(std::stoul(topic->configs.at("min.insync.replicas")), usable);
  const std::vector<NodeId> counted = wanted > partition.Voters().size() ? partition.replicas : partition.Voters();
  size_t copies = 0;
  for (size_t slot = 0; slot < world_.cluster.size(); ++slot) {
    const NodeId node(slot + 1);
    const replica::Replica* const replica = client_.ReplicaAt(slot, ref.group);
    const bool replaced = world_.cluster.life(slot).generation != 0U || partition.DeparturesOf(node) > 0;
    copies +=
        replaced || (replica != nullptr ? replica->log_end_offset() > offset : std::ranges::count(counted, node) != 0)
            ? 1
            : 0;
  }
  if (copies < wanted && !partition.moving())
    world_.cluster.Violate("offset " + std::to_string(offset.value) + " is acknowledged below min.insync.replicas");
}

// A partition that takes nothing does not hold up the others.
void Traffic::Produce() {
  Producer producer;
  while (producer.id.epoch < 0 && Pause()) {
    const auto id = client_.Call<Result<model::NewProducerId>>(
        client_.AnySlot(), [](broker::Broker& broker, auto answer) { broker.transactions.AllocateProducerId(answer); });
    if (id && id->ok()) producer.id = {(*id)->id, (*id)->epoch};
  }
  std::map<GroupId, Batch> pending;
  const auto write = [&](const model::PartitionRef& ref) {
    if (!Lives(ref.group)) return true;
    if (!flooded_topic_.empty() && world_.ledger.partitions.at(ref.group).topic != flooded_topic_) return true;
    if (!pending.contains(ref.group)) pending[ref.group] = NewBatch(producer, ref, 0);
    return Send(pending[ref.group]) && pending.erase(ref.group) > 0;
  };
  while (Pause(flooded_topic_.empty() ? 100ms : 10ms) && phase_ == Phase::kRunning) write(world_.AnyPartition());
  for (const model::PartitionRef& ref : world_.Partitions()) {
    while (phase_ != Phase::kAbandoned && !write(ref)) Pause();
  }
}

// After any trouble the producer starts again, which aborts its open transaction.
void Traffic::RunTransactions() {
  while (Pause()) {
    const auto response = client_.AskTransaction(kTransactionalId, txn::InitProducer{kTransactionalId, 10s, {}, {}});
    if (!response || std::get<txn::InitProducerReply>(*response).error != txn::TxnError::kNone) continue;
    Producer producer{std::get<txn::InitProducerReply>(*response).producer};
    while (Pause(200ms) && RunTransaction(producer)) {
      if (phase_ != Phase::kRunning) return;
    }
  }
}

bool Traffic::RunTransaction(Producer& producer) {
  const auto retry = [this](const auto& attempt) {
    for (int left = 6; left > 0 && Pause(); --left) {
      if (attempt()) return true;
    }
    return false;
  };
  const uint64_t number = ++world_.last_number;
  world_.ledger.transactions[number] = Ledger::Outcome::kNotCommitted;
  for (uint64_t left = world_.random().Between(1, 4); left > 0; --left) {
    const Batch batch = NewBatch(producer, world_.AnyPartition(), number);
    if (!retry([&] { return Send(batch); })) return false;
  }
  const groups::TxnOffsetCommit offsets{CommitOf(kTransactionalId, static_cast<int64_t>(number)), producer.id.id,
                                        producer.id.epoch, kTransactionalId, true};
  if (world_.Has(Feature::kGroups) && !retry([&] { return Commit(kTransactionalId, offsets); })) return false;
  const bool commits = !world_.random().OneIn(4);
  if (commits) world_.ledger.transactions[number] = Ledger::Outcome::kUnknown;
  return retry([&] {
    const auto response =
        client_.AskTransaction(kTransactionalId, txn::EndTransaction{kTransactionalId, producer.id, commits, 2, {}});
    if (!response || std::get<txn::EndTransactionReply>(*response).error != txn::TxnError::kNone) return false;
    if (commits) world_.Expect(world_.ledger.Decide(number, Ledger::Outcome::kCommitted));
    producer = {std::get<txn::EndTransactionReply>(*response).producer};
    world_.Exercised(Feature::kTransactions);
    return true;
  });
}

bool Traffic::Commit(const std::string& group, const groups::Request& request) {
  const auto response = client_.AskGroup(group, request);
  return response &&
         std::get<groups::OffsetCommitReply>(*response).partitions.front().error == groups::GroupError::kNone;
}

// It joins again after any error, and repeats an offset until that is acknowledged.
void Traffic::RunGroupMember() {
  groups::ConsumerGroupHeartbeat join;
  join.group = kConsumerGroup;
  join.member = "member";
  join.rebalance_timeout = 5s;
  join.topics = {kPlainTopic};
  join.owned.emplace();
  while (Pause(300ms)) {
    const auto response = client_.AskGroup(kConsumerGroup, join);
    const auto* const joined = response ? &std::get<groups::ConsumerGroupHeartbeatReply>(*response) : nullptr;
    while (joined != nullptr && joined->error == groups::GroupError::kNone && Pause(300ms)) {
      groups::OffsetCommit commit = CommitOf(kConsumerGroup, world_.ledger.acked_group_offset + 1);
      commit.member = join.member;
      commit.generation = joined->epoch;
      if (!Commit(kConsumerGroup, commit)) break;
      ++world_.ledger.acked_group_offset;
      world_.Exercised(Feature::kGroups);
      if (phase_ != Phase::kRunning) return;
    }
  }
}

}  // namespace chronik::sim::swarm
