// SPDX-License-Identifier: Apache-2.0
// The way of a transaction coordinator's markers to the leaders of partitions: one call a broker.
#include <map>
#include <memory>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/base/wire.h"
#include "kernel/broker/local_broker.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kCallTimeout{10};
constexpr size_t kMarkersMax = 1 << 20;
constexpr size_t kMarkerBytes = 16 + 4 + 8 + 8 + 2 + 4 + 1;
constexpr size_t kNameMax = 32767;

// Flags of a marker. kWriteMarkersV1 has the first one only.
constexpr uint8_t kCommits = 1;
constexpr uint8_t kEpochIsNew = 2;

void Put(WireWriter* out, const model::TransactionMarker& marker, uint8_t known_flags) {
  out->Put(marker.partition.topic);
  out->Put(marker.partition.partition);
  out->Put(marker.partition.group);
  out->Put(marker.producer_id);
  out->Put(marker.producer_epoch);
  out->Put(marker.coordinator_epoch);
  const int flags = (marker.commit ? kCommits : 0) | (marker.epoch_is_new ? kEpochIsNew : 0);
  out->Put(static_cast<uint8_t>(flags & known_flags));
}

model::TransactionMarker TakeMarker(WireReader& in) {
  model::TransactionMarker marker;
  marker.partition.topic = in.TakeTopicId();
  marker.partition.partition = in.TakeId<PartitionId>();
  marker.partition.group = in.TakeId<GroupId>();
  marker.producer_id = in.TakeId<ProducerId>();
  marker.producer_epoch = in.Take<int16_t>();
  marker.coordinator_epoch = in.Take<int32_t>();
  const auto flags = in.Take<uint8_t>();
  marker.commit = (flags & kCommits) != 0;
  marker.epoch_is_new = (flags & kEpochIsNew) != 0;
  return marker;
}

// None: they cannot be read.
std::vector<std::optional<Error>> TakeOutcomes(ByteView answer) {
  std::vector<std::optional<Error>> errors;
  WireReader in(answer);
  for (size_t left = in.TakeCount(kMarkersMax, sizeof(uint32_t)); left > 0; --left) {
    const std::string code = in.TakeString(kNameMax);
    errors.push_back(code.empty() ? std::nullopt : std::optional(Error{ErrorCodeNamed(code), ""}));
  }
  if (!in.done()) errors.clear();
  return errors;
}

}  // namespace

void LocalBroker::WriteMarkers(ShardId shard_id, const txn::Markers& markers, int32_t coordinator_epoch,
                               MarkersDone done) {
  struct Round {
    MarkersWritten outcome;
    size_t missing = 1;  // answers, and the end of this function
    MarkersDone done;
    void Arrived() {
      if (--missing == 0) done(std::move(outcome));
    }
  };
  auto round = std::make_shared<Round>();
  round->done = std::move(done);
  struct Batch {
    std::vector<model::TransactionMarker> markers;
    std::vector<txn::PartitionName> names;
  };
  std::map<NodeId, Batch> by_leader;
  const metadata::ImagePtr image = shard(shard_id).image;
  for (const txn::PartitionName& name : markers.partitions) {
    const metadata::TopicPtr topic = image->FindTopic(name.first);
    if (!topic || static_cast<size_t>(name.second) >= topic->partitions.size()) {
      round->outcome.unknown.insert(name);
      continue;
    }
    const GroupId group = topic->partitions[static_cast<size_t>(name.second)].group;
    const NodeId to = leader(shard_id, group).leader;
    if (to == NodeId{}) continue;  // an election is under way
    Batch& batch = by_leader[to];
    batch.markers.push_back({{topic->id, PartitionId(name.second), group},
                             markers.producer.id,
                             markers.producer.epoch,
                             coordinator_epoch,
                             markers.commit,
                             markers.epoch_is_new});
    batch.names.push_back(name);
  }
  for (auto& [to, batch] : by_leader) {
    ++round->missing;
    WriteMarkersAt(to, shard_id, std::move(batch.markers),
                   [round, names = std::move(batch.names)](const std::vector<std::optional<Error>>& errors) {
                     for (size_t i = 0; i < names.size() && i < errors.size(); ++i) {
                       if (!errors[i]) round->outcome.written.insert(names[i]);
                     }
                     round->Arrived();
                   });
  }
  shard(shard_id).executor.Post([round] { round->Arrived(); });
}

// No outcomes: nothing is known.
void LocalBroker::WriteMarkersAt(NodeId to, ShardId here, std::vector<model::TransactionMarker> markers,
                                 Callback<std::vector<std::optional<Error>>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  if (to == settings_.node_id) return markers_->WriteMarkersHere(here, std::move(markers), std::move(answer));
  if (!calls_) return answer({});
  home().executor.Post([this, to, markers = std::move(markers), answer = std::move(answer)]() mutable {
    CallToWriteMarkers(to, cluster::Method::kWriteMarkers, std::move(markers), std::move(answer));
  });
}

// A node of the release before is told what it knows. It takes late markers as those of V1 until it is of this one.
void LocalBroker::CallToWriteMarkers(NodeId to, cluster::Method method, std::vector<model::TransactionMarker> markers,
                                     Callback<std::vector<std::optional<Error>>> done) {
  const bool in_old_words = method == cluster::Method::kWriteMarkersV1;
  WireWriter out;
  out.PutCount(markers.size());
  for (const model::TransactionMarker& marker : markers) Put(&out, marker, in_old_words ? kCommits : UINT8_MAX);
  calls_->Call(to, method, out.bytes(), kCallTimeout,
               [this, to, in_old_words, markers = std::move(markers),
                done = std::move(done)](const Result<Bytes>& said) mutable {
                 if (said.ok()) return done(TakeOutcomes(*said));
                 if (said.error().code != ErrorCode::kUnsupportedVersion || in_old_words) return done({});
                 CallToWriteMarkers(to, cluster::Method::kWriteMarkersV1, std::move(markers), std::move(done));
               });
}

void LocalBroker::OnMarkersToWrite(ByteView request, cluster::Calls::Answer answer) {
  WireReader in(request);
  std::vector<model::TransactionMarker> markers;
  for (size_t left = in.TakeCount(kMarkersMax, kMarkerBytes); left > 0; --left) markers.push_back(TakeMarker(in));
  if (!in.done()) return answer(Error{ErrorCode::kInvalidArgument, "a request that cannot be read"});
  markers_->WriteMarkersHere(home().id, std::move(markers),
                             [answer = std::move(answer)](const std::vector<std::optional<Error>>& errors) mutable {
                               WireWriter out;
                               out.PutCount(errors.size());
                               for (const auto& error : errors)
                                 out.Put(error ? ErrorCodeName(error->code) : std::string_view());
                               answer(Bytes::Copy(out.bytes()));
                             });
}

}  // namespace chronik::broker
