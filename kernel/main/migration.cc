// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/migration.h"

#include <format>
#include <string>

#include "kernel/base/log.h"
#include "kernel/main/directory_in_use.h"

namespace chronik::main {

using metadata::kOldestClusterVersion;

// Earlier releases give version 1 to a node that has not joined a cluster yet.
Status CheckMigrated(const std::filesystem::path& data_dir, const Identity& identity) {
  if (!identity.life.established || identity.life.cluster_version >= kOldestClusterVersion) return {};
  return Error{
      ErrorCode::kConfig,
      std::format(
          "{} is of cluster version {}, and this release needs {}; nothing was changed. Either upgrade release by "
          "release to 0.5.0, with `chronikctl cluster upgrade finalize` each time, which needs no downtime; or stop "
          "all nodes of earlier releases and start with broker.migrate = true, after which none can go back",
          std::filesystem::absolute(data_dir).string(), identity.life.cluster_version, kOldestClusterVersion)};
}

Status MigrateIdentity(const std::filesystem::path& data_dir, bool allowed, Identity& identity) {
  if (identity.life.cluster_version >= kOldestClusterVersion) return {};
  if (!allowed) CHRONIK_RETURN_IF_ERROR(CheckMigrated(data_dir, identity));
  // The earlier release writes identity.json while it runs, and log_wal locks this file.
  if (DirectoryInUse::IsMarked(data_dir / "log_store/LOCK"))
    return Error{ErrorCode::kOverloaded, "a broker still runs on " + data_dir.string() + "; stop it first"};
  if (identity.life.established) {
    CHRONIK_LOG(kWarn) << data_dir.string() << " leaves cluster version " << identity.life.cluster_version
                       << " for good; the migration goes on even if broker.migrate is removed";
  }
  identity.life.cluster_version = kOldestClusterVersion;
  return WriteIdentity(data_dir, identity);
}

}  // namespace chronik::main
