// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/copy_oracle.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/records/builder.h"
#include "kernel/records/split.h"

namespace chronik::sim::swarm {
namespace {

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
    const std::vector<Bytes> batches = *records::SplitBatches(outcome.records);
    for (const Bytes& bytes : batches) {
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

}  // namespace

void AwaitReplicas(Client& client, const model::PartitionRef& ref, const SourceLog& log) {
  for (size_t slot = 0; slot < client.cluster().size(); ++slot) {
    client.Await("the copy of group " + std::to_string(ref.group.value) + " does not catch up", [&] {
      return CheckCopy(client, client.ReplicaAt(slot, ref.group) != nullptr ? slot : client.LeaderOf(ref.group), ref,
                       log);
    });
  }
}

std::optional<Offset> GroupOffset(Client& client, const std::string& group, PartitionId partition) {
  groups::OffsetFetch request;
  request.group = group;
  request.topics.emplace().push_back({kLinkedTopic, {partition.value}});
  const auto response = client.AskGroup(group, request);
  const auto* const reply = response ? &std::get<groups::OffsetFetchReply>(*response) : nullptr;
  if (reply == nullptr || reply->error != groups::GroupError::kNone) return std::nullopt;
  return Offset(reply->partitions.front().offset);
}

std::optional<Offset> ProduceBatch(Client& client, const model::PartitionRef& ref, const Bytes& batch) {
  const auto outcomes = client.Call<std::vector<model::ProduceOutcome>>(
      client.LeaderOf(ref.group), [ref, batch](broker::Broker& broker, auto answer) {
        model::ProduceRequest request;
        request.timeout = 1s;
        request.items.push_back({ref, Bytes::Copy(batch.view())});
        broker.data.Produce(std::move(request), answer);
      });
  return outcomes && !outcomes->front().error ? std::optional(outcomes->front().base_offset) : std::nullopt;
}

}  // namespace chronik::sim::swarm
