// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/shard_archive.h"

#include <utility>

#include "kernel/partition/archiver.h"

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kReportInterval{1};

}  // namespace

ShardArchive::ShardArchive(ShardId shard, Executor& executor, Dependencies dependencies)
    : shard_(shard),
      with_(std::move(dependencies)),
      client_(std::make_shared<sink::SinkClient>(executor, with_.worker, with_.sink, with_.monitor)),
      reader_(std::make_shared<sink::ChunkReader>(*client_, with_.memory, with_.loan_bytes_max)),
      report_timer_(executor) {}

void ShardArchive::Enable(std::string cluster_id) {
  cluster_id_ = std::move(cluster_id);
  Report();
}

void ShardArchive::Stop() {
  report_timer_.Cancel();
  client_->Stop();
}

sink::StoredChunk ShardArchive::Locate(GroupId group, const archive::Chunk& chunk) const {
  return {archive::ChunkKey(cluster_id_, group, chunk), chunk};
}

void ShardArchive::SetListed(GroupId group, const Archiver* archiver) {
  if (archiver != nullptr) {
    listed_[group] = archiver;
  } else {
    listed_.erase(group);
  }
}

void ShardArchive::Check(GroupId group, const archive::Chunk& chunk, Callback<Status> done) {
  client_->Get(Locate(group, chunk).key, chunk.object_bytes - chunk.index_bytes, chunk.index_bytes,
               [chunk, done = std::move(done)](const Result<Bytes>& index) mutable {
                 done(index.ok() ? StatusOf(archive::DecodeBlockIndex(*index, chunk)) : index.error());
               });
}

void ShardArchive::Find(GroupId group, const archive::Chunk& chunk, Callback<Status> done) {
  Check(group, chunk, [this, done = std::move(done)](const Status& found) mutable {
    if (!found.ok()) {
      not_found_ = {found.error().code, "this node cannot find a chunk in its sink: " + found.error().message};
      not_found_until_ = client_->executor().Now() + 3 * kReportInterval;
    }
    done(found);
  });
}

void ShardArchive::Report() {
  reader_->Tick();
  if (client_->executor().Now() >= not_found_until_) not_found_.reset();
  model::ArchiveCondition condition;
  for (const auto& [group, archiver] : listed_) condition.Merge(archiver->condition());
  for (const std::optional<Error>& error : {reader_->failure(), not_found_, client_->Stall()}) {
    if (error && condition.error.empty()) condition.error = error->message;
  }
  with_.monitor.Report(shard_.value, std::move(condition));
  report_timer_.Start(kReportInterval, [this] { Report(); });
}

}  // namespace chronik::partition
