// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/marker_channel.h"

#include <map>
#include <memory>
#include <utility>

#include "kernel/cluster/rpc.h"
#include "kernel/metadata/link_claims.h"

namespace chronik::coordinator {
namespace {

// A partition that has seen a later epoch of the producer is past this transaction, and would refuse its marker for
// good. The leading coordinator gets that answer only if a forced recovery has cost it records.
bool HasEnded(const std::optional<Error>& refusal) {
  return !refusal || refusal->code == ErrorCode::kInvalidProducerEpoch;
}

// `done` gets no outcomes if the returned callback is not called in time. Both run on `executor`.
Callback<model::Errors> WithDeadline(Executor& executor, Duration timeout, Callback<model::Errors> done) {
  const auto waiting = std::make_shared<Callback<model::Errors>>(std::move(done));
  const Executor::TimerId timer = executor.Schedule(timeout, [waiting] { std::exchange(*waiting, nullptr)({}); });
  return [&executor, waiting, timer](model::Errors errors) {
    if (!*waiting) return;
    executor.Cancel(timer);
    std::exchange(*waiting, nullptr)(std::move(errors));
  };
}

}  // namespace

MarkerChannel::MarkerChannel(controller::Controller& controller, Router<GroupHost>& groups,
                             TransactionMarkers* local_writer)
    : controller_(controller), groups_(groups), local_writer_(local_writer != nullptr ? *local_writer : *this) {
  cluster::Serve<cluster::WriteMarkersRequest, cluster::WriteMarkersResponse>(
      controller.context().calls, cluster::Method::kWriteMarkers,
      [this](NodeId, cluster::WriteMarkersRequest request, auto respond) {
        local_writer_.WriteMarkersHere(ShardId(0), std::move(request.markers),
                                       [respond = std::move(respond)](model::Errors errors) mutable {
                                         respond(cluster::WriteMarkersResponse{std::move(errors)});
                                       });
      });
}

void MarkerChannel::Write(ShardId here, const txn::Markers& markers, int32_t coordinator_epoch,
                          Callback<Outcome> done) {
  const controller::ClusterState& state = controller_.state(here);
  Outcome outcome;
  std::map<NodeId, cluster::WriteMarkersRequest> requests;
  std::map<NodeId, std::vector<txn::PartitionName>> names;
  std::map<txn::PartitionName, int> unwritten;
  for (const txn::PartitionName& name : markers.partitions) {
    const metadata::TopicPtr topic = state.image->FindTopic(name.first);
    if (!topic || static_cast<size_t>(name.second) >= topic->partitions.size()) {
      outcome.unknown.insert(name);
      continue;
    }
    // The transaction may have begun before a failback gave the name to another topic.
    for (const metadata::TopicPtr& target : {topic, metadata::PredecessorOf(*state.image, *topic)}) {
      if (!target || static_cast<size_t>(name.second) >= target->partitions.size()) continue;
      ++unwritten[name];
      const model::PartitionRef partition{target->id, PartitionId(name.second), target->partitions[name.second].group};
      const NodeId leader = state.leader(partition.group).leader;
      if (leader == NodeId(0)) continue;
      requests[leader].markers.push_back({partition, markers.producer.id, markers.producer.epoch, coordinator_epoch,
                                          markers.commit, markers.epoch_is_new});
      names[leader].push_back(name);
    }
  }
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
  auto collect = [outcome = std::move(outcome), names = std::move(names), unwritten = std::move(unwritten),
                  done = AnswerOn(controller_.context().shards.at(here).executor, std::move(done))](
                     const std::vector<model::Errors>& responses) mutable {
    auto response = responses.begin();
    for (const auto& [leader, partitions] : names) {
      const model::Errors& errors = *response++;
      for (size_t i = 0; i < partitions.size() && i < errors.size(); ++i) {
        if (HasEnded(errors[i]) && --unwritten[partitions[i]] == 0) outcome.written.insert(partitions[i]);
      }
    }
    done(std::move(outcome));
  };
  auto next = requests.begin();
  GatherAll<model::Errors>(requests.size(), std::move(collect), [&](size_t, Callback<model::Errors> slot) {
    WriteAt(next->first, here, std::move(next->second), std::move(slot));
    ++next;
  });
}

void MarkerChannel::WriteAt(NodeId leader, ShardId here, cluster::WriteMarkersRequest request,
                            Callback<model::Errors> done) {
  // A marker that waits here must not hold up the next attempt for the other partitions.
  if (const auto& context = controller_.context(); leader == context.self()) {
    return local_writer_.WriteMarkersHere(
        here, std::move(request.markers),
        WithDeadline(context.shards.at(here).executor, context.settings.commit_rpc_timeout(), std::move(done)));
  }
  controller_.CallFrom(here, std::move(done), [this, leader, request = std::move(request)](auto answer) {
    cluster::Call<cluster::WriteMarkersResponse>(
        controller_.context().calls, leader, cluster::Method::kWriteMarkers, request,
        controller_.context().settings.commit_rpc_timeout(),
        [answer = std::move(answer)](Result<cluster::WriteMarkersResponse> response) mutable {
          answer(response.ok() ? std::move(response->errors) : model::Errors());
        });
  });
}

// In __consumer_offsets the group coordinator writes the marker, because it decides the fate of pending offsets.
void MarkerChannel::WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                                     Callback<model::Errors> done) {
  const partition::ShardMap& shards = controller_.context().shards;
  Executor& caller = shards.at(here).executor;
  CHRONIK_CHECK_THREAD(caller);
  if (markers.empty()) return AnswerOn(caller, std::move(done))({});
  GatherAll(markers.size(), std::move(done), [&](size_t i, auto slot) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
    shards.Post(markers[i].partition.group, [this, marker = markers[i], answer = AnswerOn(caller, std::move(slot))](
                                                partition::Partition* partition) mutable {
      if (GroupHost* const host = groups_.Find(marker.partition.group))
        return host->WriteMarker(marker, std::move(answer));
      if (partition != nullptr) return partition->writer().WriteMarker(marker, std::move(answer));
      answer(Error{ErrorCode::kNotLeader, "the partition is not open on this broker"});
    });
  });
}

}  // namespace chronik::coordinator
