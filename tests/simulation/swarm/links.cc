// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/links.h"

#include <optional>
#include <string>
#include <vector>

#include "features/links/pure/admin.h"
#include "kernel/records/builder.h"
#include "tests/simulation/swarm/copy_oracle.h"
#include "tests/simulation/swarm/failback.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/teams.h"

namespace chronik::sim::swarm {
namespace {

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
        .AdministerNode<void>(client.AnySlot(),
                              [&](brokers::Node& node, auto answer) { node.links().Operate(operation, answer); })
        .ok();
  });
}

link::CopyReport ReportOf(Client& client, GroupId group) {
  const auto overview = client.AdministerNode<link::Overview>(
      client.AnySlot(), [](brokers::Node& node, auto answer) { node.links().Describe(answer); });
  return overview.ok() ? overview->reports.Of(group) : link::CopyReport();
}

// The source has lost nothing, so the operator lets the log start follow.
void ReleaseKept(Client& client, GroupId group, const SourceLog& log) {
  client.Await("the link does not reach the end of group " + std::to_string(group.value), [&] {
    const link::CopyReport report = ReportOf(client, group);
    if (report.kept_before >= Offset(0)) OperateLink(client, {link::Operation::Kind::kResume, kLinkName, {}, true});
    return report.end >= log.end && report.lag == 0 && report.kept_before < Offset(0);
  });
}

// A topic that is promoted while it keeps records still has them.
void DeleteKept(Client& client, const model::PartitionRef& ref, Offset before) {
  const auto ask = [ref, before](broker::Broker& broker, auto answer) {
    broker.data.DeleteRecords({{ref, before}}, answer);
  };
  client.Await("a promoted topic refuses DeleteRecords", [&] {
    const auto outcomes = client.Call<std::vector<model::DeleteRecordsOutcome>>(client.LeaderOf(ref.group), ask);
    return outcomes && !outcomes->front().error;
  });
}

void AwaitCopy(const World& world, Client& client) {
  const std::vector<SourceLog> logs = world.promoted.value_or(world.source.logs);
  std::vector<model::PartitionRef> refs;
  client.Await("the linked topic lacks partitions",
               [&] { return (refs = LinkedPartitions(client)).size() == logs.size(); });
  for (const model::PartitionRef& ref : refs) {
    const SourceLog& log = logs[static_cast<size_t>(ref.partition.value)];
    if (!world.promoted) ReleaseKept(client, ref.group, log);
    AwaitReplicas(client, ref, log);
    client.Await("the group's offset is not copied",
                 [&] { return GroupOffset(client, kLinkedGroup, ref.partition) == log.committed; });
  }
}

// It has the producer id and the sequence numbers of copied batches.
Bytes CollidingBatch() {
  return records::BatchBuilder({.producer_id = ProducerId(0), .producer_epoch = 0, .base_sequence = 0})
      .Add(WallTime(), {}, AsBytes("a"))
      .Add(WallTime(), {}, AsBytes("b"))
      .Build();
}

// Returns what the copy has, with a transaction that stays open.
std::vector<SourceLog> TruncateSource(World& world) {
  AuditLink(world);
  SourceLog& log = world.source.logs.front();
  world.source.Write(log, ProducerId(1), true);
  const GroupId group = LinkedPartitions(world.client).front().group;
  const auto report = [&] { return ReportOf(world.client, group); };
  world.client.Await("an open transaction is not copied", [&] { return report().end == log.end; });
  std::vector<SourceLog> copied = world.source.logs;
  copied.front().aborted.insert(log.end - 1);
  const bool paused = world.random().OneIn(2);
  if (paused) {
    OperateLink(world.client, {link::Operation::Kind::kPause, kLinkName});
    world.client.Sleep(2s);
  }
  world.source.Truncate(log);
  if (world.random().OneIn(2) && paused) log.committed = log.end;  // names another record than in the copy
  const bool unseen = paused && world.random().OneIn(2);
  if (unseen) log.start = log.end;
  if (unseen) log.committed = copied.front().committed;
  if (paused) OperateLink(world.client, {link::Operation::Kind::kResume, kLinkName});
  if (unseen) {
    world.client.Await("the link does not go on behind the records that it keeps",
                       [&] { return report().end == log.end; });
    return copied;
  }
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
  if (!world.Has(Feature::kLinks) || world.has_link) return;
  for (uint64_t left = world.random().Below(100); left > 0; --left) world.source.Change();
  const metadata::Link link{.name = kLinkName, .source = "source:1", .topics = ".*", .groups = ".*"};
  world.client.Await("the link is not created", [&] {
    static_cast<void>(world.client.AdministerNode<link::Survey>(
        world.client.AnySlot(), [&](brokers::Node& node, auto answer) { node.links().Create(link, false, answer); }));
    return !LinkedPartitions(world.client).empty();
  });
  world.has_link = true;
  AuditLink(world);
  world.client.AwaitSettled();
}

void AuditLink(World& world) {
  if (!world.has_link) return;
  world.source.EndTransactions();
  AwaitCopy(world, world.client);
  if (!world.promoted && ProduceBatch(world.client, LinkedPartitions(world.client).front(), CollidingBatch()))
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
  AwaitCopy(world, restored);
}

void Promotion(World& world, Traffic& /*traffic*/) {
  FinishUpgrade(world);
  CreateLink(world);
  Random& random = world.random();
  if (random.OneIn(3)) FailBack(world);
  if (random.OneIn(3)) return;
  Teams teams(world);
  teams.MoveSome();
  link::Operation promote{link::Operation::Kind::kPromote, kLinkName, {}, random.OneIn(3)};
  if (random.OneIn(2)) promote.topics = {kLinkedTopic};
  if (promote.accept_loss) world.promoted = TruncateSource(world);
  for (int i = 0; i < 30 && !world.promoted; ++i) world.source.Change();
  if (!world.promoted) teams.GoOnAtSource();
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
      return i < refs.size() && (offset = ProduceBatch(world.client, refs[i], CollidingBatch()));
    });
    SourceLog& log = world.promoted->at(i);
    if (offset < log.end) throw Violated{"a new batch has an offset of the source"};
    if (!promote.accept_loss) DeleteKept(world.client, LinkedPartitions(world.client).at(i), log.start);
    log.batches[offset.value_or(log.end) + 1] = CollidingBatch();
  }
  teams.Check();
}

}  // namespace chronik::sim::swarm
