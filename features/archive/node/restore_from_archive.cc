// SPDX-License-Identifier: Apache-2.0
// Carries out `chronikd --restore`, and reports each partition on standard output.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>

#include "features/archive/restore/restore.h"
#include "features/node.h"
#include "kernel/archive/options.h"
#include "kernel/base/log.h"
#include "kernel/base/utc_time.h"
#include "kernel/txn/options.h"

namespace chronik::main {
namespace {

constexpr std::chrono::seconds kProgressInterval{5};

void Print(const restore::RestoredPartition& partition) {
  std::print(std::cout, "{}-{}: starts at offset {}, ends at {}", partition.topic, partition.partition.value,
             partition.start.value, partition.end.value);
  if (partition.max_timestamp >= 0) std::print(std::cout, ", newest record {}", FormatUtc(partition.max_timestamp));
  if (partition.aborted_transactions > 0)
    std::print(std::cout, "; open transactions aborted: {}", partition.aborted_transactions);
  if (partition.undone_transactions > 0) std::print(std::cout, "; commits undone: {}", partition.undone_transactions);
  if (partition.lowered_offsets > 0) std::print(std::cout, "; group offsets lowered: {}", partition.lowered_offsets);
  if (!partition.damage.empty()) std::print(std::cout, "; older records skipped: {}", partition.damage);
  std::cout << std::endl;
}

void PrintCut(WallTime time) {
  std::cout << "transactions that were committed from " << FormatUtc(time.time_since_epoch().count())
            << " on are aborted, because the archive may lack a part of one" << std::endl;
}

// Health reports a longer lag. The expiration bounds it, or producers whose ids have expired would pass for new ones.
std::chrono::milliseconds UploadLag(const Setup& setup) {
  const Duration lag = 2 * setup.config.Read<archive::Options>().max_delay + std::chrono::minutes(1);
  return std::chrono::ceil<std::chrono::milliseconds>(
      std::min<Duration>(lag, setup.config.Read<txn::Options>().id_expiration));
}

Status PrintUnnamed(restore::Catalog& catalog, const metadata::MetadataImage& image) {
  const auto unnamed = catalog.FindUnnamed(image);
  if (!unnamed.ok()) return unnamed.error();
  for (const restore::UnnamedChunks& some : *unnamed) {
    std::cout << "not restored: " << some.chunks.size() << " chunks of group " << some.group << ", as " << some.why
              << "; see `chronikctl archive set-aside --cluster " << image.cluster_id() << "`" << std::endl;
  }
  return {};
}

Result<metadata::ImagePtr> ReadSource(restore::Catalog& catalog, const std::string& cluster_id) {
  CHRONIK_RETURN_IF_ERROR(catalog.Load());
  auto image = catalog.ReadImage(cluster_id);
  if (image.ok() || image.error().code != ErrorCode::kInvalidArgument) return image;
  return Error{ErrorCode::kConfig, image.error().message + "; choose one with --restore-from"};
}

}  // namespace

Result<metadata::ClusterVersion> RestoreFromArchive(const RestoreHost& host) {
  restore::Catalog catalog(host.sink);
  const Result<metadata::ImagePtr> found = ReadSource(catalog, host.setup.restore.value_or(""));
  if (!found.ok()) return found.error();
  const metadata::MetadataImage& source = **found;
  CHRONIK_RETURN_IF_ERROR(metadata::CheckSupported(source.cluster_version(), host.highest_version));
  std::cout << "restoring cluster " << source.cluster_id() << " as cluster " << host.cluster_id << std::endl;
  CHRONIK_RETURN_IF_ERROR(PrintUnnamed(catalog, source));
  size_t partitions = 0;
  const auto on_restored = [&partitions](const restore::RestoredPartition& partition) {
    ++partitions;
    Print(partition);
  };
  uint64_t read_bytes = 0;
  Instant reported = host.lane.Now();
  const auto on_progress = [&](uint64_t bytes) -> Status {
    read_bytes += bytes;
    if (host.lane.Now() - reported >= kProgressInterval) {
      reported = host.lane.Now();
      CHRONIK_LOG(kInfo) << "restoring: " << partitions << " of " << source.partition_count() << " partitions, "
                         << (read_bytes >> 20) << " MiB read";
    }
    if (!host.stop_requested()) return {};
    return Error{ErrorCode::kShuttingDown, "the restore was interrupted; start with --restore again"};
  };
  CHRONIK_RETURN_IF_ERROR(restore::Restore(catalog, source,
                                           {host.store,
                                            host.lane,
                                            host.setup.settings.broker.node_id,
                                            host.cluster_id,
                                            host.lane.WallNow(),
                                            host.setup.restore_skips_damage,
                                            on_restored,
                                            on_progress,
                                            {},
                                            UploadLag(host.setup),
                                            &PrintCut}));
  std::cout << "retention.ms deletes nothing for as long as it says, but for at least an hour and at most a day"
            << std::endl;
  return source.cluster_version();
}

}  // namespace chronik::main
