// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/audit.h"

#include <algorithm>
#include <set>

#include "kernel/base/endian.h"
#include "kernel/raft/recover.h"
#include "kernel/records/record.h"
#include "tests/simulation/brokers/archive.h"
#include "tests/simulation/brokers/history.h"

namespace chronik::sim::swarm {
namespace {

Status AddBatch(const records::BatchView& batch, const model::FetchOutcome& outcome, Scan& scan) {
  const Error corrupt{ErrorCode::kCorrupt, "a corrupt batch is served at " + std::to_string(batch.base_offset().value)};
  if (!batch.crc_matches()) return corrupt;
  const auto aborted = std::ranges::find_if(outcome.aborted, [&](const records::AbortedTransaction& each) {
    return each.producer_id == batch.producer_id() && each.first_offset <= batch.base_offset() &&
           batch.base_offset() < each.last_offset;
  });
  auto records = records::RecordIterator::Open(batch, 1 << 20);
  while (!batch.is_control() && *records->Next()) {
    const records::RecordView& record = records->record();
    const auto number = LoadLittle<uint64_t>(record.Headers().front().value->data());
    if (record.value && !std::ranges::equal(*record.value, brokers::ValueOf(number))) return corrupt;
    if (records->offset() < scan.start) continue;
    if (aborted == outcome.aborted.end()) {
      scan.records[records->offset()] = number;
    } else {
      scan.aborted[records->offset()] = aborted->last_offset;
    }
  }
  scan.end = batch.next_offset();
  return {};
}

std::optional<Scan> ScanReplica(World& world, Client& client, size_t slot, const model::PartitionRef& ref) {
  Scan scan{Offset(0), Offset(0)};
  for (;;) {
    model::FetchRequest request;
    request.max_wait = 0ms;
    request.items.push_back({.partition = ref, .offset = scan.end, .max_bytes = 16 << 10, .read_committed = true});
    const auto outcomes = client.Fetch(slot, request);
    if (!outcomes) return std::nullopt;
    const model::FetchOutcome& outcome = outcomes->front();
    // A fetch at a deleted marker has no error.
    if (outcome.error || outcome.log_start_offset > scan.end) {
      if ((outcome.error && outcome.error->code != ErrorCode::kOffsetOutOfRange) ||
          outcome.log_start_offset <= scan.end)
        return std::nullopt;
      scan = {outcome.log_start_offset, outcome.log_start_offset};
      continue;
    }
    const Bytes bytes = outcome.records.Flatten();
    for (ByteView rest = bytes; !rest.empty(); rest = rest.subspan(records::BatchView::Parse(rest)->size()))
      world.Expect(AddBatch(*records::BatchView::Parse(rest), outcome, scan));
    if (bytes.empty() || scan.end >= outcome.last_stable_offset) return scan;
  }
}

void NoteEffects(World& world, const Ledger::Partition& partition, const Scan& scan, const replica::Replica* replica) {
  world.read += scan.records.size();
  if (scan.start > partition.deleted_before) world.Exercised(Feature::kRetention);
  if (replica != nullptr && replica->first_offset() > scan.start) world.Exercised(Feature::kTiering);
  for (const auto& [offset, number] : partition.log) {
    if (scan.start <= offset && offset < scan.end && !scan.records.contains(offset) && !scan.aborted.contains(offset))
      world.Exercised(Feature::kCompaction);
  }
}

groups::OffsetFetchReply::Partition FetchCommit(Client& client, const std::string& group, const std::string& topic) {
  groups::OffsetFetch request;
  request.group = group;
  request.require_stable = true;
  request.topics.emplace().push_back({topic, {0}});
  groups::OffsetFetchReply::Partition commit;
  client.Await("the offset of group " + group + " cannot be read", [&] {
    const auto response = client.AskGroup(group, request);
    const auto* const reply = response ? &std::get<groups::OffsetFetchReply>(*response) : nullptr;
    if (reply == nullptr || reply->error != groups::GroupError::kNone) return false;
    commit = reply->partitions.front();
    return commit.error == groups::GroupError::kNone;
  });
  return commit;
}

bool HasSkippedTerms(World& world, const std::string& topic) {
  const GroupId group = world.cluster.NewestImage()->FindTopic(topic)->partitions.front().group;
  const replica::Replica* leader = nullptr;
  world.client.Await("topic " + topic + " has no leader", [&] {
    leader = world.client.ReplicaAt(world.client.LeaderOf(group), group);
    return leader != nullptr && leader->is_ready();
  });
  return raft::MayHaveLostEntries(Term(0), leader->soft_state().term);
}

// The clients commit counters, which may be beyond the partition's end. Only a loss, which leaves a gap in the terms,
// may lower such an offset; Reader checks by how much.
int64_t CommittedNumber(World& world, const std::string& group) {
  const groups::OffsetFetchReply::Partition commit = FetchCommit(world.client, group, kPlainTopic);
  const int64_t number = commit.metadata.empty() ? -1 : std::stoll(commit.metadata);
  const bool may_be_lowered = HasSkippedTerms(world, kPlainTopic);
  if (commit.offset > number || (commit.offset < number && !may_be_lowered))
    throw Violated{"group " + group + " has offset " + std::to_string(commit.offset) + " instead of " +
                   std::to_string(number)};
  return number;
}

void AuditGroups(World& world) {
  if (CommittedNumber(world, kConsumerGroup) < world.ledger.acked_group_offset)
    throw Violated{"a committed group offset is lost"};
  // Each transaction commits its own number as the offset.
  const auto newest = static_cast<uint64_t>(std::max<int64_t>(CommittedNumber(world, kTransactionalId), 0));
  world.Expect(world.ledger.Decide(newest, Ledger::Outcome::kCommitted));
  for (const auto& [number, outcome] : world.ledger.transactions) {
    if (number > newest) world.Expect(world.ledger.Decide(number, Ledger::Outcome::kNotCommitted));
  }
}

const Bytes* NewestObject(const Bucket& bucket, const std::string& prefix) {
  const auto behind = bucket.lower_bound(prefix + "~");
  return behind != bucket.begin() && std::prev(behind)->first.starts_with(prefix) ? &std::prev(behind)->second
                                                                                  : nullptr;
}

bool IsArchived(World& world, const std::string& cluster_id, GroupId group) {
  const size_t slot = world.client.LeaderOf(group);
  const replica::Replica* const replica = world.client.ReplicaAt(slot, group);
  if (replica == nullptr) return false;
  const archive::Manifest& manifest = *world.cluster.node(slot)->broker().manifest(group);
  const auto exists = [&](const archive::Chunk& chunk) {
    return world.bucket.contains(archive::ChunkKey(cluster_id, group, chunk));
  };
  return manifest.end.offset == replica->high_watermark() && std::ranges::all_of(manifest.chunks, exists) &&
         manifest == PublishedManifest(world.bucket, cluster_id, group);
}

}  // namespace

// A reader that compaction overtakes may see a value and miss its tombstone. It must not see that value again.
std::optional<Offset> CheckReplica(World& world, Client& client, size_t slot, const model::PartitionRef& ref,
                                   std::optional<Offset> archive_end) {
  for (std::set<Offset> suspects;;) {
    std::optional<Scan> scan = ScanReplica(world, client, slot, ref);
    if (!scan || !world.ledger.partitions.contains(ref.group)) return std::nullopt;
    scan->archive_end = archive_end;
    const replica::Replica* const replica = client.ReplicaAt(slot, ref.group);
    if (replica != nullptr) scan->term = replica->soft_state().term;
    scan->end = std::min(scan->end, archive_end.value_or(scan->end));
    const std::string where = (archive_end ? "the restored node" : "broker " + std::to_string(slot + 1)) + ": ";
    if (const Status checked = world.ledger.Check(ref.group, *scan, client.Now()); !checked.ok()) {
      client.cluster().Violate(where + checked.error().message);
      return std::nullopt;
    }
    NoteEffects(world, world.ledger.partitions.at(ref.group), *scan, replica);
    const std::set<Offset> resurrected = world.ledger.Resurrected(ref.group, *scan);
    if (resurrected.empty()) return scan->end;
    for (const Offset offset : resurrected) {
      if (suspects.insert(offset).second) continue;
      client.cluster().Violate(where + "a deleted key is back in group " + std::to_string(ref.group.value) +
                               ", at offset " + std::to_string(offset.value));
    }
  }
}

int64_t CommittedOffset(Client& client, const std::string& group, const std::string& topic) {
  return FetchCommit(client, group, topic).offset;
}

// Each transaction commits its own number as the offset.
void AuditRestoredOffsets(World& world, Client& restored) {
  const groups::OffsetFetchReply::Partition commit = FetchCommit(restored, kTransactionalId, kPlainTopic);
  const uint64_t newest = commit.metadata.empty() ? 0 : std::stoull(commit.metadata);
  for (const auto& [transaction, outcome] : world.ledger.transactions) {
    // A recovery that lowers an offset commits it again, outside of its transaction.
    if (transaction == newest && std::cmp_less(commit.offset, newest)) continue;
    if (transaction >= newest) world.Expect(world.ledger.NoteRestored(transaction, transaction == newest));
  }
}

void Audit(World& world) {
  world.client.AwaitSettled();
  for (const model::PartitionRef& ref : world.Partitions()) {
    for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
      const std::string what = "broker " + std::to_string(slot + 1) + " does not serve all records of group " +
                               std::to_string(ref.group.value);
      world.client.Await(what, [&] {
        const size_t holder =
            world.client.ReplicaAt(slot, ref.group) != nullptr ? slot : world.client.LeaderOf(ref.group);
        return CheckReplica(world, world.client, holder, ref) >= world.ledger.AckedEnd(ref.group);
      });
    }
  }
  if (world.Has(Feature::kGroups)) AuditGroups(world);
}

archive::Manifest PublishedManifest(const Bucket& bucket, const std::string& cluster_id, GroupId group) {
  return brokers::PublishedManifest(bucket, archive::PartitionPrefix(cluster_id, group)).value_or(archive::Manifest{});
}

void AwaitArchived(World& world) {
  if (!world.Has(Feature::kArchive)) return;
  std::string why;
  world.client.Await(why, [&] {
    const metadata::ImagePtr image = world.cluster.NewestImage();
    const Bytes* const archived = NewestObject(world.bucket, archive::MetadataPrefix(image->cluster_id()) + "image-");
    why = archived != nullptr && brokers::HoldsImage(*archived, *image) ? "" : "the metadata is not archived";
    image->ForEachTopic([&](const metadata::TopicPtr& topic) {
      for (const metadata::Partition& partition : topic->partitions) {
        if (!IsArchived(world, image->cluster_id(), partition.group))
          why = "group " + std::to_string(partition.group.value) + " is not archived";
      }
    });
    return why.empty();
  });
  world.Exercised(Feature::kArchive);
}

}  // namespace chronik::sim::swarm
