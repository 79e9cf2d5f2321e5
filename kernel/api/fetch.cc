// SPDX-License-Identifier: Apache-2.0
// Fetch (key 1): committed batches of any number of partitions, with long polling and sessions.
#include "kernel/protocol/generated/fetch.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/fetch_limits.h"
#include "kernel/api/fetch_session.h"
#include "kernel/api/fetch_source.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr int16_t kFirstWithRacks = 11;
constexpr int8_t kReadCommitted = 1;
constexpr int16_t kFirstWithTopicIds = 13;
constexpr int16_t kFirstWithEndpoints = 16;

constexpr int64_t kBytesPerPartition = 16 << 10;
constexpr int64_t kBytesPerMicrosecond = 1000;  // of the fastest network that clients are expected on

// Clients take whatever they allow as a whole into new memory, and work on nothing meanwhile: with 2 MiB instead of 50
// a consumer of 100 partitions is 1.4 times as fast. An answer is larger if the client wants that, to be worth a
// request with many partitions, and to fill the way to a client far off.
uint32_t EnoughBytes(const FetchRequest& request, size_t partitions, std::chrono::microseconds round_trip,
                     uint32_t largest) {
  const int64_t enough = std::max({kUsualResponse, static_cast<int64_t>(request.min_bytes),
                                   static_cast<int64_t>(partitions) * kBytesPerPartition,
                                   static_cast<int64_t>(round_trip.count()) * kBytesPerMicrosecond});
  return static_cast<uint32_t>(std::clamp<int64_t>(request.max_bytes, 0, std::min<int64_t>(enough, largest)));
}

// Some of what the broker was asked for, in its order: up to `end`, all of one topic.
struct AskedTopic {
  FetchKey key;  // with any partition
  metadata::TopicPtr topic;
  size_t end;
};

// Kept while a Fetch waits, perhaps for minutes and thousands of partitions.
struct Work {
  CallPtr call;
  FetchSessionCache* cache = nullptr;
  FetchSessionPtr session;
  bool incremental = false;
  bool read_committed = false;
  std::vector<AskedTopic> topics;
  std::vector<int32_t> partitions;
  std::vector<std::pair<FetchKey, int16_t>> refused;
  std::vector<std::pair<FetchKey, NodeId>> elsewhere;  // where it had better ask
};

void AddAsked(Work& work, const FetchKey& key, const metadata::TopicPtr& topic) {
  if (work.topics.empty() || work.topics.back().key.topic != key.topic ||
      work.topics.back().key.topic_id != key.topic_id) {
    work.topics.push_back({key, topic, 0});
  }
  work.partitions.push_back(key.partition);
  work.topics.back().end = work.partitions.size();
}

// Whether a consumer in `rack` had better ask an in-sync follower there: only the leader says so (KIP-392). 0: no. In a
// stretched cluster, `rack` may also name a datacenter.
NodeId NearerReplica(const Call& call, const metadata::MetadataImage& image, GroupId group, const std::string& rack) {
  const model::Settings& settings = call.broker.cluster.settings();
  if (rack.empty()) return {};
  const auto is_near = [&](NodeId node) {
    const metadata::Broker* const broker = image.FindBroker(node);
    return broker != nullptr && ((settings.fetch_from_followers && broker->rack == rack) ||
                                 (image.stretched() && broker->datacenter == rack));
  };
  if ((!settings.fetch_from_followers && !image.stretched()) || is_near(settings.node_id)) return {};
  if (call.broker.cluster.leader(group).leader != settings.node_id) return {};
  for (const NodeId node : call.broker.cluster.in_sync(group)) {
    if (is_near(node) && call.broker.cluster.IsAlive(node)) return node;
  }
  return {};
}

std::vector<FetchResponse::AbortedTransaction> ToWire(const std::vector<records::AbortedTransaction>& aborted) {
  std::vector<FetchResponse::AbortedTransaction> out;
  out.reserve(aborted.size());
  for (const records::AbortedTransaction& a : aborted) out.push_back({a.producer_id.value, a.first_offset.value});
  return out;
}

FetchResponse::PartitionData ToWire(const FetchKey& key, model::FetchOutcome& outcome) {
  FetchResponse::PartitionData out;
  out.partition_index = key.partition;
  out.error_code = ToCode(outcome.error);
  out.high_watermark = outcome.high_watermark.value;
  out.last_stable_offset = outcome.last_stable_offset.value;
  out.log_start_offset = outcome.log_start_offset.value;
  if (outcome.diverging) out.diverging_epoch = {outcome.diverging->epoch, outcome.diverging->end_offset.value};
  const bool moved = outcome.error && (outcome.error->code == ErrorCode::kNotLeader ||
                                       outcome.error->code == ErrorCode::kFencedLeaderEpoch);
  if (moved && outcome.leader.leader != NodeId(0)) {
    out.current_leader = {static_cast<int32_t>(outcome.leader.leader.value), outcome.leader.epoch};
  }
  out.records = std::move(outcome.records);
  return out;
}

// Whether a partition belongs in this response; remembers what the client now knows.
bool IsNews(Work& work, const FetchKey& key, const FetchResponse::PartitionData& data) {
  const auto known = work.session->partitions.find(key);
  if (known == work.session->partitions.end()) return true;
  const bool changed =
      known->second.high_watermark != data.high_watermark || known->second.log_start_offset != data.log_start_offset;
  known->second.high_watermark = data.high_watermark;
  known->second.log_start_offset = data.log_start_offset;
  if (!data.records->empty()) work.session->MoveToEnd(known->second);
  return !work.incremental || changed || data.error_code != 0 || data.diverging_epoch.epoch >= 0 ||
         !data.records->empty();
}

void Add(FetchResponse& response, const FetchKey& key, FetchResponse::PartitionData data) {
  if (response.responses.empty() || response.responses.back().topic != key.topic ||
      response.responses.back().topic_id != key.topic_id) {
    auto& topic = response.responses.emplace_back();
    topic.topic = key.topic;
    topic.topic_id = key.topic_id;
  }
  response.responses.back().partitions.push_back(std::move(data));
}

// Whether somebody else leads.
bool AddOutcome(Work& work, const FetchKey& key, model::FetchOutcome& outcome, FetchResponse& response) {
  FetchResponse::PartitionData data = ToWire(key, outcome);
  if (work.read_committed) data.aborted_transactions = ToWire(outcome.aborted);
  if (work.call->version() < kFirstWithRacks && data.error_code == ToCode(ErrorCode::kOffsetNotAvailable))
    data.error_code = ToCode(ErrorCode::kNotLeader);  // clients give up at an error that their version does not have
  const bool moved = data.current_leader.leader_id >= 0;
  if (IsNews(work, key, data)) Add(response, key, std::move(data));
  return moved;
}

void Finish(Work work, std::vector<model::FetchOutcome> outcomes) {
  if (const Status valid = work.call->session.CheckNotRevoked(*work.call->broker.cluster.image()); !valid.ok())
    return work.call->Close(valid.error().message);
  if (!MayHaveRecords(*work.call)) {
    for (model::FetchOutcome& outcome : outcomes) outcome.records = {};
  }
  FetchResponse response;
  std::unique_lock lock(work.cache->mutex());
  response.session_id = work.session->id;
  bool moved = false;
  size_t i = 0;
  size_t bytes = 0;
  for (auto& [key, topic, end] : work.topics) {
    const int16_t denied = work.call->access.Check(kReadTopic, topic->name);  // it may be revoked while a fetch waits
    for (; i < end; ++i) {
      key.partition = work.partitions[i];
      if (denied != 0) {
        work.refused.emplace_back(key, denied);
        continue;
      }
      bytes += outcomes[i].records.size();
      moved |= AddOutcome(work, key, outcomes[i], response);
    }
  }
  lock.unlock();
  for (const auto& [key, code] : work.refused) {
    FetchResponse::PartitionData data;
    data.partition_index = key.partition;
    data.error_code = code;
    data.high_watermark = -1;
    data.aborted_transactions.emplace();
    Add(response, key, std::move(data));
  }
  for (const auto& [key, node] : work.elsewhere) {
    FetchResponse::PartitionData data;
    data.partition_index = key.partition;
    data.high_watermark = -1;
    data.preferred_read_replica = static_cast<int32_t>(node.value);
    Add(response, key, std::move(data));
  }
  if (moved && work.call->version() >= kFirstWithEndpoints) {
    response.node_endpoints = Endpoints<FetchResponse::NodeEndpoint>(*work.call);
  }
  Call& call = *work.call;
  call.throttle.Charge(metadata::QuotaKind::kFetchedBytes, static_cast<double>(bytes));
  response.throttle_time_ms = call.throttle.delay_ms();
  call.NoteErrors(response);
  ByteChain frame = protocol::EncodeResponseFrame(call.header, response);
  call.ReplyEncoded(std::move(frame), std::make_unique<FetchSource>(call.broker, call.header, std::move(response)));
}

}  // namespace

void HandleFetch(CallPtr call) {
  FetchRequest request;
  if (!call->Decode(&request)) return;
  const bool by_id = call->version() >= kFirstWithTopicIds;
  FetchSessionCache& cache = call->services.sessions(call->shard, request.session_id);
  std::unique_lock lock(cache.mutex());
  FetchSessionCache::Begun begun = cache.Begin(request, by_id, call->services.Now(call->shard));
  if (begun.error != protocol::KafkaError::kNone) {
    lock.unlock();
    FetchResponse response;
    response.error_code = protocol::ToInt16(begun.error);
    return call->Reply(response);
  }
  Work work;
  work.session = std::move(begun.session);
  work.incremental = begun.incremental;
  work.cache = &cache;
  const auto partitions = work.session->InTurn();
  if (work.session->id == 0 && !work.incremental) work.session->partitions.clear();  // nobody asks for it again
  lock.unlock();
  model::FetchRequest ask;
  ask.max_wait = std::clamp(std::chrono::milliseconds(request.max_wait_ms), std::chrono::milliseconds(0), kLongestWait);
  ask.min_bytes = static_cast<uint32_t>(std::max(request.min_bytes, 0));
  work.read_committed = request.isolation_level == kReadCommitted;
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (const auto& [key, p] : partitions) {
    const auto topic = FindTopic(*image, by_id, key.topic_id, key.topic);
    const auto ref = topic.ok() ? FindPartition(**topic, key.partition) : Result<model::PartitionRef>(topic.error());
    const bool checked = topic.ok() && !work.topics.empty() && work.topics.back().topic == *topic;
    const int16_t denied = checked ? int16_t{0} : CheckTopic(call->access, kReadTopic, topic, key.topic);
    if (const int16_t code = CodeOfPartition(denied, ref)) {
      work.refused.emplace_back(key, code);
      continue;
    }
    const NodeId nearer =
        call->version() >= kFirstWithRacks ? NearerReplica(*call, *image, ref->group, request.rack_id) : NodeId{};
    if (nearer != NodeId{}) {
      work.elsewhere.emplace_back(key, nearer);
      continue;
    }
    AddAsked(work, key, *topic);
    ask.items.push_back({*ref, Offset(p.fetch_offset), p.current_leader_epoch, p.last_fetched_epoch,
                         static_cast<uint32_t>(std::max(p.partition_max_bytes, 0)), work.read_committed,
                         call->version() < kFirstWithRacks});
  }
  if (!work.refused.empty() || !work.elsewhere.empty()) ask.max_wait = std::chrono::milliseconds(0);
  call->times.long_poll = ask.max_wait;
  ask.max_bytes =
      EnoughBytes(request, ask.items.size(), call->origin.round_trip, call->broker.cluster.settings().fetch_max_bytes);
  ask.max_bytes = WithinQuota(*call, ask.max_bytes);
  ask.followed = call->origin.followed;
  broker::Broker& broker = call->broker;
  work.call = std::move(call);
  broker.data.Fetch(std::move(ask), [work = std::move(work)](std::vector<model::FetchOutcome> outcomes) mutable {
    Finish(std::move(work), std::move(outcomes));
  });
}

}  // namespace chronik::api
