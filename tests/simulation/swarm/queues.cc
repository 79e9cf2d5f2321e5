// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/queues.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "features/queues/pure/share_config.h"
#include "kernel/records/record.h"
#include "tests/simulation/swarm/operations.h"

namespace chronik::sim::swarm {
namespace {

constexpr const char* kShareGroup = "workers";
constexpr const char* kLettersTopic = "letters";

using StartOffsets = std::map<std::pair<TopicId, int32_t>, Offset>;

void JoinShareGroup(World& world, share::Holder member) {
  std::vector<std::string> topics;
  for (const auto& [group, partition] : world.ledger.partitions) topics.push_back(partition.topic);
  world.client.AskGroup(kShareGroup,
                        groups::ShareGroupHeartbeat{kShareGroup, std::to_string(member), 0, topics, {}, {}, 4s});
}

// A careless member also releases records, and lets locks expire.
std::vector<share::Acknowledgement> DrawVerdicts(World& world, GroupId group, const model::ShareFetchOutcome& outcome,
                                                 Instant asked, bool careless) {
  using enum share::Verdict;
  std::map<Offset, uint64_t> numbers;
  VisitRecords(outcome.records, [&](Offset offset, const records::RecordView& record) {
    numbers[offset] = LoadLittle<uint64_t>(record.Headers().at(0).value.value_or(ByteView()).data());
  });
  std::vector<share::Acknowledgement> verdicts;
  for (const share::Acquired& range : outcome.acquired) {
    for (Offset offset = range.first; offset < range.end; ++offset) {
      if (!numbers.contains(offset)) {
        verdicts.push_back({offset, offset + 1, kGap});
        continue;
      }
      world.Expect(world.ledger.Deliver(group, numbers[offset], offset, asked));
      if (careless && world.random().OneIn(5)) {
        verdicts.push_back({offset, offset + 1, world.random().OneIn(3) ? kRenew : kRelease});
        continue;
      }
      verdicts.push_back({offset, offset + 1, IsRejected(numbers[offset]) ? kReject : kAccept});
      world.ledger.partitions.at(group).attempted.insert(offset);
    }
  }
  return verdicts;
}

void SendVerdicts(World& world, size_t slot, const model::ShareAcknowledgeItem& item) {
  const auto outcomes = world.client.CallNode<std::vector<model::ShareAcknowledgeOutcome>>(
      slot,
      [item](brokers::Node& node, ShardId here, auto answer) { node.queues().Acknowledge(here, {item}, answer); });
  const auto partition = world.ledger.partitions.find(item.partition.group);
  if (!outcomes || outcomes->front().error || partition == world.ledger.partitions.end()) return;
  world.Exercised(Feature::kQueues);
  for (const share::Acknowledgement& one : item.ranges) {
    if (one.verdict == share::Verdict::kAccept || one.verdict == share::Verdict::kReject)
      partition->second.settled.try_emplace(one.first, world.client.Now());
  }
}

void ConsumeShare(World& world, const model::ShareFetchRequest& request, bool careless) {
  const size_t slot = world.client.LeaderOf(request.items.front().partition.group);
  const Instant asked = world.client.Now();
  const auto outcomes = world.client.CallNode<std::vector<model::ShareFetchOutcome>>(
      slot, [request](brokers::Node& node, ShardId here, auto answer) { node.queues().Fetch(here, request, answer); });
  for (size_t i = 0; outcomes && i < outcomes->size(); ++i) {
    const model::PartitionRef& ref = request.items[i].partition;
    if ((*outcomes)[i].acquired.empty() || !world.ledger.partitions.contains(ref.group)) continue;
    SendVerdicts(world, slot,
                 {ref, kShareGroup, request.holder, DrawVerdicts(world, ref.group, (*outcomes)[i], asked, careless),
                  world.random().OneIn(4)});
  }
}

StartOffsets AskStartOffsets(Client& client) {
  StartOffsets starts;
  const auto response = client.AskGroup(kShareGroup, groups::ShareOffsets{kShareGroup, 1s});
  if (!response) return starts;
  for (const auto& one : std::get<groups::ShareOffsetsReply>(*response).partitions) {
    if (!one.report.error) starts[{one.topic_id, one.partition}] = one.report.start;
  }
  return starts;
}

std::set<std::string> ReadLetters(World& world) {
  const metadata::TopicPtr topic = world.cluster.NewestImage()->FindTopic(kLettersTopic);
  std::set<std::string> letters;
  for (Offset next(0), end(1); next < end;) {
    const model::FetchOutcome outcome =
        AwaitFetch(world.client, {topic->id, PartitionId(0), topic->partitions.front().group}, next);
    end = outcome.high_watermark;
    VisitRecords(outcome.records, [&](Offset offset, const records::RecordView& record) {
      const std::vector<records::RecordHeader> headers = record.Headers();
      std::string letter;
      for (const records::RecordHeader& header : std::span(headers).last(6).first(3))
        letter += std::string(AsText(header.value.value_or(ByteView()))) + " ";
      letters.insert(letter);
      next = offset + 1;
    });
  }
  return letters;
}

void CheckStartOffsets(World& world, StartOffsets starts, const std::set<std::string>* letters) {
  for (const model::PartitionRef& ref : world.Partitions()) {
    const Scan done{AwaitFetch(world.client, ref, Offset(-1)).log_start_offset,
                    starts[{ref.topic, ref.partition.value}]};
    world.Expect(world.ledger.CheckQueue(ref.group, done, letters));
  }
}

}  // namespace

void VisitRecords(const ByteChain& batches, const std::function<void(Offset, const records::RecordView&)>& visit) {
  const Bytes bytes = batches.Flatten();
  for (ByteView rest = bytes; !rest.empty(); rest = rest.subspan(records::BatchView::Parse(rest)->size())) {
    auto records = records::RecordIterator::Open(*records::BatchView::Parse(rest), 1 << 20);
    while (*records->Next()) visit(records->offset(), records->record());
  }
}

model::FetchOutcome AwaitFetch(Client& client, const model::PartitionRef& ref, Offset offset) {
  model::FetchRequest request;
  request.max_wait = 0ms;
  request.items.push_back({.partition = ref, .offset = offset, .leader_only = true});
  model::FetchOutcome outcome;
  client.Await("group " + std::to_string(ref.group.value) + " cannot be read", [&] {
    if (const auto outcomes = client.Fetch(client.LeaderOf(ref.group), request)) outcome = outcomes->front();
    return outcome.high_watermark >= Offset(0) && (offset < Offset(0) || !outcome.error);
  });
  return outcome;
}

metadata::TopicPtr CreateWithGroupConfigs(World& world, const model::NewTopic& topic,
                                          const metadata::ChangeGroupConfigs& configs) {
  world.client.Await("the share group is not configured", [&] {
    const auto changed =
        world.client.Call<Status>(world.client.AnySlot(), [topic, configs](broker::Broker& broker, auto answer) {
          broker.topics.CreateTopics({topic}, false, 2s, [&broker, configs, answer](const auto&) {
            broker.admin.ChangeClients({configs}, answer);
          });
        });
    return changed && changed->ok() && world.cluster.NewestImage()->FindTopic(topic.name);
  });
  world.client.AwaitSettled();
  return world.cluster.NewestImage()->FindTopic(topic.name);
}

void CreateQueues(World& world) {
  if (!world.Has(Feature::kQueues) || world.ledger.has_queues) return;
  const model::NewTopic topic{
      kLettersTopic,
      1,
      -1,
      {},
      {{metadata::kDeadLetterOptIn, "true"}, {"retention.ms", "-1"}, {"message.timestamp.type", "LogAppendTime"}}};
  metadata::ChangeGroupConfigs configs{
      kShareGroup,
      {{"share.auto.offset.reset", "earliest"},
       {"share.isolation.level", "read_committed"},
       {"share.delivery.count.limit", "100"},
       {"share.record.lock.duration.ms", "1000"},
       {"share.partition.max.record.locks", world.random().OneIn(2) ? "50" : "2000"},
       {"errors.deadletterqueue.topic.name", kLettersTopic},
       {"errors.deadletterqueue.copy.record.enable", world.random().OneIn(2) ? "true" : "false"}}};
  // OrderedQueue judges the order. Here the window meets transactions, compaction, retention and tiers.
  if (world.random().OneIn(3)) configs.configs["share.ordering"] = "key";
  CreateWithGroupConfigs(world, topic, configs);
  world.ledger.has_queues = true;
}

void WorkOnQueues(World& world, share::Holder member) {
  Random& random = world.random();
  if (random.OneIn(6)) JoinShareGroup(world, member);
  model::ShareFetchRequest request{kShareGroup, member, {{world.AnyPartition()}}, 60ms};
  if (const model::PartitionRef other = world.AnyPartition(); other.group != request.items.front().partition.group)
    request.items.push_back({other});
  request.min_bytes = random.OneIn(4) ? 2000 : 1;
  request.max_bytes = random.Between(100, 20'000);
  request.max_records = static_cast<int64_t>(random.Between(1, 20));
  request.exact = random.OneIn(2);
  ConsumeShare(world, request, true);
}

void AuditQueues(World& world) {
  CreateQueues(world);
  if (!world.ledger.has_queues) return;
  StartOffsets starts;
  std::string why;
  world.client.Await(why, [&] {
    JoinShareGroup(world, 1);
    starts = AskStartOffsets(world.client);
    why.clear();
    for (const model::PartitionRef& ref : world.Partitions()) {
      const auto start = starts.find({ref.topic, ref.partition.value});
      if (start != starts.end() && start->second >= world.ledger.AckedEnd(ref.group)) continue;
      why = "the share group does not finish group " + std::to_string(ref.group.value);
      ConsumeShare(world, {kShareGroup, 1, {{ref}}, 20ms}, false);
    }
    return why.empty();
  });
  const std::set<std::string> letters = ReadLetters(world);
  CheckStartOffsets(world, starts, &letters);
}

void AuditRestoredQueues(World& world, Client& restored) {
  if (!world.ledger.has_queues) return;
  StartOffsets starts;
  restored.Await("the restored share group lacks partitions", [&] {
    starts = AskStartOffsets(restored);
    return std::ranges::all_of(world.Partitions(), [&](const model::PartitionRef& ref) {
      return starts.contains({ref.topic, ref.partition.value});
    });
  });
  for (const model::PartitionRef& ref : world.Partitions()) {
    if (starts.at({ref.topic, ref.partition.value}) > AwaitHighWatermark(restored, ref))
      throw Violated{"the restored share group is ahead of group " + std::to_string(ref.group.value)};
  }
  CheckStartOffsets(world, starts, nullptr);
}

}  // namespace chronik::sim::swarm
