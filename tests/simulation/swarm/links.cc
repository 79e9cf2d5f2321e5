// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/links.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "kernel/link/admin.h"
#include "kernel/records/builder.h"
#include "tests/simulation/swarm/operations.h"

namespace chronik::sim::swarm {
namespace {

constexpr const char* kLinkName = "move";

std::vector<model::PartitionRef> LinkedPartitions(Client& client) {
  const metadata::ImagePtr image = client.cluster().NewestImage();
  const metadata::TopicPtr topic = image ? image->FindTopic(kLinkedTopic) : nullptr;
  std::vector<model::PartitionRef> refs;
  for (int32_t i = 0; topic && i < std::ssize(topic->partitions); ++i)
    refs.push_back({topic->id, PartitionId(i), topic->partitions[static_cast<size_t>(i)].group});
  return refs;
}

void OperateLink(Client& client, const link::Operation& operation) {
  client.Await("an operation on the link fails", [&] {
    return client
        .Administer<void>(client.AnySlot(),
                          [&](broker::Admin& admin, auto answer) { admin.links().Operate(operation, answer); })
        .ok();
  });
}

void CheckCopiedBatch(const SourceLog& log, const records::BatchView& batch, const model::FetchOutcome& outcome) {
  const std::string where = "offset " + std::to_string(batch.base_offset().value) + " of the linked topic ";
  const auto original = log.batches.find(batch.last_offset());
  if (original == log.batches.end()) {
    if (batch.is_control() && batch.base_offset() >= log.end) return;  // a forced promotion has aborted a transaction
    throw Violated{where + "has a batch that the source lacks"};
  }
  if (original->second.text().substr(records::kMagicAt) != AsText(batch.bytes()).substr(records::kMagicAt))
    throw Violated{where + "has another batch than the source"};
  const bool hidden = std::ranges::any_of(outcome.aborted, [&](const records::AbortedTransaction& one) {
    return one.producer_id == batch.producer_id() && one.first_offset <= batch.base_offset() &&
           batch.base_offset() < one.last_offset;
  });
  if (hidden != log.aborted.contains(batch.last_offset()))
    throw Violated{where + "has another outcome than at the source"};
}

// Reads one replica. Returns whether it has caught up.
bool CheckCopy(Client& client, size_t slot, const model::PartitionRef& ref, const SourceLog& log) {
  auto expected = log.batches.lower_bound(log.start);
  const auto skip_empty = [&] {
    while (expected != log.batches.end() && expected->second.size() == records::kBatchHeaderBytes) ++expected;
  };
  for (Offset next = log.start;;) {
    model::FetchRequest request;
    request.max_wait = 0ms;
    request.items.push_back({.partition = ref, .offset = next, .read_committed = true});
    const auto outcomes = client.Fetch(slot, request);
    if (!outcomes || outcomes->front().error) return false;
    const model::FetchOutcome& outcome = outcomes->front();
    for (const Bytes& bytes : outcome.records.parts()) {
      const records::BatchView batch = *records::BatchView::Parse(bytes);
      next = batch.next_offset();
      if (batch.record_count() == 0) continue;
      CheckCopiedBatch(log, batch, outcome);
      skip_empty();
      if (expected != log.batches.end() && expected->first == batch.last_offset()) ++expected;
    }
    skip_empty();
    if (expected != log.batches.end() && expected->first < next)
      throw Violated{"the link has lost offset " + std::to_string(expected->first.value)};
    if (outcome.records.empty())
      return next >= log.end && expected == log.batches.end() && outcome.log_start_offset == log.start;
  }
}

bool HasGroupOffset(Client& client, PartitionId partition, Offset expected) {
  groups::OffsetFetch request;
  request.group = kLinkedGroup;
  request.topics.emplace().push_back({kLinkedTopic, {partition.value}});
  const auto response = client.AskGroup(kLinkedGroup, request);
  const auto* const reply = response ? &std::get<groups::OffsetFetchReply>(*response) : nullptr;
  return reply != nullptr && reply->error == groups::GroupError::kNone &&
         reply->partitions.front().offset == expected.value;
}

void AwaitCopy(Client& client, const std::vector<SourceLog>& logs) {
  std::vector<model::PartitionRef> refs;
  client.Await("the linked topic lacks partitions",
               [&] { return (refs = LinkedPartitions(client)).size() == logs.size(); });
  for (const model::PartitionRef& ref : refs) {
    const SourceLog& log = logs[static_cast<size_t>(ref.partition.value)];
    for (size_t slot = 0; slot < client.cluster().size(); ++slot) {
      client.Await("the copy of group " + std::to_string(ref.group.value) + " does not catch up", [&] {
        return CheckCopy(client, client.ReplicaAt(slot, ref.group) != nullptr ? slot : client.LeaderOf(ref.group), ref,
                         log);
      });
    }
    client.Await("the group's offset is not copied",
                 [&] { return HasGroupOffset(client, ref.partition, log.committed); });
  }
}

// It has the producer id and the sequence numbers of copied batches.
Bytes CollidingBatch() {
  return records::BatchBuilder({.producer_id = ProducerId(0), .producer_epoch = 0, .base_sequence = 0})
      .Add(WallTime(), {}, AsBytes("a"))
      .Add(WallTime(), {}, AsBytes("b"))
      .Build();
}

std::optional<Offset> ProduceColliding(Client& client, const model::PartitionRef& ref) {
  const auto outcomes = client.Call<std::vector<model::ProduceOutcome>>(
      client.LeaderOf(ref.group), [ref](broker::Broker& broker, auto answer) {
        model::ProduceRequest request;
        request.timeout = 1s;
        request.items.push_back({ref, CollidingBatch()});
        broker.data.Produce(std::move(request), answer);
      });
  return outcomes && !outcomes->front().error ? std::optional(outcomes->front().base_offset) : std::nullopt;
}

// Returns what the copy has, with a transaction that stays open.
std::vector<SourceLog> TruncateSource(World& world) {
  AuditLink(world);
  SourceLog& log = world.source.logs.front();
  world.source.Write(log, ProducerId(1), true);
  const GroupId group = LinkedPartitions(world.client).front().group;
  const auto report = [&] {
    const auto overview = world.client.Administer<link::Overview>(
        world.client.AnySlot(), [](broker::Admin& admin, auto answer) { admin.links().Describe(answer); });
    return overview.ok() ? overview->reports.Of(group) : link::CopyReport();
  };
  world.client.Await("an open transaction is not copied", [&] { return report().end == log.end; });
  std::vector<SourceLog> copied = world.source.logs;
  copied.front().aborted.insert(log.end - 1);
  const bool paused = world.random().OneIn(2);
  if (paused) {
    OperateLink(world.client, {link::Operation::Kind::kPause, kLinkName});
    world.client.Sleep(2s);
  }
  world.source.Truncate(log);
  if (paused) OperateLink(world.client, {link::Operation::Kind::kResume, kLinkName});
  world.client.Await("the truncation of the source is not noticed",
                     [&] { return report().problem.find("truncated") != std::string::npos; });
  // The source deletes the evidence, and the copy must keep its records.
  world.client.Sleep(2s);
  log.start = log.end;
  world.client.Sleep(3s);
  return copied;
}

}  // namespace

void CreateLink(World& world) {
  if (!world.Has(Feature::kLinks) || world.has_link ||
      world.cluster.NewestImage()->cluster_version() < metadata::kLinkVersion)
    return;
  for (uint64_t left = world.random().Below(100); left > 0; --left) world.source.Change();
  const metadata::Link link{.name = kLinkName, .source = "source:1", .topics = ".*", .groups = ".*"};
  world.client.Await("the link is not created", [&] {
    static_cast<void>(world.client.Administer<link::Survey>(
        world.client.AnySlot(), [&](broker::Admin& admin, auto answer) { admin.links().Create(link, false, answer); }));
    return !LinkedPartitions(world.client).empty();
  });
  world.has_link = true;
  AuditLink(world);
  world.client.AwaitSettled();
}

void AuditLink(World& world) {
  if (!world.has_link) return;
  world.source.EndTransactions();
  AwaitCopy(world.client, world.promoted.value_or(world.source.logs));
  if (!world.promoted && ProduceColliding(world.client, LinkedPartitions(world.client).front()))
    throw Violated{"a client writes to a linked topic"};
  world.Exercised(Feature::kLinks);
}

void AuditRestoredLink(World& world, Client& restored) {
  if (!world.has_link) return;
  if (metadata::LinkOf(kLinkName, *restored.cluster().NewestImage()->clients().links.Find(kLinkName)).copies() &&
      !world.promoted)
    throw Violated{"a restored link is not paused"};
  if (!world.promoted) OperateLink(restored, {link::Operation::Kind::kResume, kLinkName});
  world.source.EndTransactions();
  AwaitCopy(restored, world.promoted.value_or(world.source.logs));
}

void Promotion(World& world, Traffic& /*traffic*/) {
  if (!world.has_link) FinishUpgrade(world);
  CreateLink(world);
  Random& random = world.random();
  if (random.OneIn(3)) return;
  link::Operation promote{link::Operation::Kind::kPromote, kLinkName, {}, random.OneIn(3)};
  if (random.OneIn(2)) promote.topics = {kLinkedTopic};
  if (promote.accept_loss) world.promoted = TruncateSource(world);
  for (int i = 0; i < 30 && !world.promoted; ++i) world.source.Change();
  if (!world.promoted) world.source.Write(world.source.logs.front(), ProducerId(1), true);
  OperateLink(world.client, promote);
  world.client.Sleep(random.Between(0s, world.promoted ? 300ms : 5s));
  world.source.EndTransactions();
  if (!world.promoted) world.promoted = world.source.logs;
  for (int i = 0; i < 2 && world.Has(Feature::kCrashes); ++i) {
    Restart(world, world.client.AnySlot());
    world.client.Sleep(random.Between(0s, 4s));
  }
  for (size_t i = 0; i < world.promoted->size(); ++i) {
    std::optional<Offset> offset;
    world.client.Await("the topic is not promoted", [&] {
      const auto refs = LinkedPartitions(world.client);
      return i < refs.size() && (offset = ProduceColliding(world.client, refs[i]));
    });
    SourceLog& log = world.promoted->at(i);
    if (offset < log.end) throw Violated{"a new batch has an offset of the source"};
    log.batches[offset.value_or(log.end) + 1] = CollidingBatch();
  }
}

}  // namespace chronik::sim::swarm
