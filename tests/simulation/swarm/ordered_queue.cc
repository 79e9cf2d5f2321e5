// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/ordered_queue.h"

#include <algorithm>
#include <string>
#include <utility>

#include "features/queues/pure/share_config.h"
#include "kernel/records/builder.h"
#include "tests/simulation/swarm/queues.h"

namespace chronik::sim::swarm {
namespace {

constexpr const char* kOrdered = "ordered";  // the group and its topic
constexpr const char* kOrderedLetters = "ordered-letters";
constexpr share::Holder kFirstOrderedHolder = 2000;  // unlike those of the other groups
constexpr size_t kOrderedBacklogMax = 40;
constexpr uint64_t kOrderedKeys = 6;

KeyOrderOracle::Job JobOf(const records::RecordView& record) {
  KeyOrderOracle::Job job{std::nullopt, std::string(AsText(record.value.value_or(ByteView())))};
  if (record.key) job.key = AsText(*record.key);
  return job;
}

bool IsBadJob(const KeyOrderOracle::Job& job) { return job.value.ends_with('7'); }

}  // namespace

void OrderedQueue::Create() {
  const model::NewTopic topic{
      kOrdered, 1, -1, {}, {{"retention.ms", "-1"}, {"message.timestamp.type", "LogAppendTime"}}};
  Random& random = world_.random();
  const metadata::ChangeGroupConfigs configs{kOrdered,
                                             {{"share.ordering", "key"},
                                              {"share.auto.offset.reset", "earliest"},
                                              {"share.delivery.count.limit", "100"},
                                              {"share.record.lock.duration.ms", "1000"},
                                              {"share.retry.backoff.ms", random.OneIn(2) ? "0" : "100"},
                                              {"share.retry.backoff.max.ms", "400"},
                                              {"share.delivery.delay.ms", random.OneIn(4) ? "200" : "0"},
                                              {"share.partition.max.record.locks", random.OneIn(2) ? "7" : "2000"},
                                              {"errors.deadletterqueue.topic.name", kOrderedLetters}}};
  const metadata::TopicPtr created = CreateWithGroupConfigs(world_, topic, configs);
  ref_ = {created->id, PartitionId(0), created->partitions.front().group};
}

void OrderedQueue::Produce() {
  Random& random = world_.random();
  if (produced_ == 0 || random.OneIn(6)) Join();
  if (has_dead_jobs_ && random.OneIn(4)) CreateLetterTopic();
  if (produced_ > oracle_.finished() + kOrderedBacklogMax) return;

  records::BatchBuilder batch({.codec = random.OneIn(3) ? records::Codec::kZstd : records::Codec::kNone});
  for (uint64_t left = random.Between(1, 10); left > 0; --left) {
    const uint64_t first_draw = random.Between(1, kOrderedKeys);
    const std::string key = std::to_string(std::min<uint64_t>(first_draw, random.Between(1, kOrderedKeys)));
    const std::string value = "job " + std::to_string(++last_job_);
    batch.Add(WallTime(), random.OneIn(8) ? std::nullopt : std::optional(AsBytes(key)), AsBytes(value));
  }
  const auto outcomes = client_.Call<std::vector<model::ProduceOutcome>>(
      client_.LeaderOf(ref_.group), [ref = ref_, batch](broker::Broker& broker, auto answer) {
        model::ProduceRequest request;
        request.timeout = 200ms;
        request.items.push_back({ref, batch.Build()});
        broker.data.Produce(std::move(request), answer);
      });
  if (outcomes && !outcomes->front().error)
    produced_ = static_cast<size_t>(outcomes->front().base_offset.value + batch.record_count());
}

void OrderedQueue::CreateLetterTopic() {
  const auto image = world_.cluster.NewestImage();  // null while all nodes are down
  if (image && image->FindTopic(kOrderedLetters)) return;
  oracle_.OnCreatingLetterTopic(client_.Now());
  client_.Call<bool>(client_.AnySlot(), [](broker::Broker& broker, auto answer) {
    const model::NewTopic topic{kOrderedLetters, 1, -1, {}, {{metadata::kDeadLetterOptIn, "true"}}};
    broker.topics.CreateTopics({topic}, false, 2s, [answer](const auto&) mutable { answer(true); });
  });
}

// The heartbeat starts the group on the partition.
void OrderedQueue::Join() {
  client_.AskGroup(kOrdered,
                   groups::ShareGroupHeartbeat{kOrdered, "worker", 0, std::vector<std::string>{kOrdered}, {}, {}, 4s});
}

void OrderedQueue::Work(int worker) {
  Random& random = world_.random();
  model::ShareFetchRequest request{kOrdered, kFirstOrderedHolder + static_cast<share::Holder>(worker), {{ref_}}, 150ms};
  request.min_bytes = random.OneIn(8) ? 500 : 1;
  request.max_records = static_cast<int64_t>(random.Between(1, 6));
  request.exact = random.OneIn(2);
  const size_t slot = client_.LeaderOf(ref_.group);
  const Instant asked = client_.Now();
  const auto fetched = client_.CallNode<std::vector<model::ShareFetchOutcome>>(
      slot, [request](brokers::Node& node, ShardId here, auto answer) { node.queues().Fetch(here, request, answer); });
  if (!fetched || fetched->front().acquired.empty()) return;

  const model::ShareAcknowledgeItem item{ref_, kOrdered, request.holder, DrawVerdicts(fetched->front(), asked),
                                         random.OneIn(4)};
  client_.CallNode<std::vector<model::ShareAcknowledgeOutcome>>(
      slot,
      [item](brokers::Node& node, ShardId here, auto answer) { node.queues().Acknowledge(here, {item}, answer); });
}

std::vector<share::Acknowledgement> OrderedQueue::DrawVerdicts(const model::ShareFetchOutcome& fetched, Instant asked) {
  using enum share::Verdict;
  std::map<Offset, KeyOrderOracle::Job> jobs;
  VisitRecords(fetched.records, [&](Offset offset, const records::RecordView& one) { jobs[offset] = JobOf(one); });
  std::vector<Offset> offsets;
  for (const share::Acquired& range : fetched.acquired) {
    for (Offset offset = range.first; offset < range.end; ++offset) {
      oracle_.OnDelivered(offset, jobs[offset], asked, client_.Now());
      offsets.push_back(offset);
    }
  }
  client_.Sleep(5ms);  // the work, so that a successor in the same response is early

  std::vector<share::Acknowledgement> verdicts;
  for (const Offset offset : offsets) {
    if (careless_ && world_.random().OneIn(6)) {
      verdicts.push_back({offset, offset + 1, world_.random().OneIn(6) ? kRenew : kRelease});
      continue;
    }
    const bool bad = IsBadJob(jobs[offset]);
    has_dead_jobs_ |= bad;
    oracle_.OnFinishing(offset, bad, client_.Now());
    verdicts.push_back({offset, offset + 1, bad ? kReject : kAccept});
  }
  return verdicts;
}

void OrderedQueue::Audit() {
  careless_ = false;
  client_.Await("the letters of the queue in key order have no topic", [this] {
    CreateLetterTopic();
    return world_.cluster.NewestImage()->FindTopic(kOrderedLetters) != nullptr;
  });
  std::map<Offset, KeyOrderOracle::Job> log;
  client_.Await("the queue in key order does not finish its jobs", [&] {
    Join();
    Work(0);
    log = ReadLog();
    return IsDoneTo(Offset(std::ssize(log)));
  });
  if (const std::string fault = oracle_.Check(log); !fault.empty())
    world_.cluster.Violate("the queue in key order " + fault);
  world_.doomed_topics.push_back(ref_.topic);
  world_.doomed_topics.push_back(world_.cluster.NewestImage()->FindTopic(kOrderedLetters)->id);
}

bool OrderedQueue::IsDoneTo(Offset end) {
  const auto response = client_.AskGroup(kOrdered, groups::ShareOffsets{kOrdered, 1s});
  if (!response) return false;
  const auto& partitions = std::get<groups::ShareOffsetsReply>(*response).partitions;
  return !partitions.empty() && !partitions.front().report.error && partitions.front().report.start == end;
}

std::map<Offset, KeyOrderOracle::Job> OrderedQueue::ReadLog() {
  std::map<Offset, KeyOrderOracle::Job> log;
  for (Offset end(1); Offset(std::ssize(log)) < end;) {
    const model::FetchOutcome outcome = AwaitFetch(client_, ref_, Offset(std::ssize(log)));
    end = outcome.high_watermark;
    VisitRecords(outcome.records, [&](Offset offset, const records::RecordView& one) { log[offset] = JobOf(one); });
  }
  return log;
}

}  // namespace chronik::sim::swarm
