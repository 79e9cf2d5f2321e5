// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/migration.h"

#include <format>
#include <string>

#include "kernel/main/directory_in_use.h"

namespace chronik::main {

using metadata::kOldestClusterVersion;

// Earlier releases give version 1 to a node that has not joined a cluster yet.
Status CheckMigrated(const std::filesystem::path& data_dir, const Identity& identity) {
  if (!identity.life.established || identity.life.cluster_version >= kOldestClusterVersion) return {};
  return Error{
      ErrorCode::kConfig,
      std::format("{} is of cluster version {}, and this release needs {}; nothing was changed. Either run 0.5.0 and "
                  "`chronikctl cluster upgrade finalize` first, which needs no downtime; or stop all nodes and start "
                  "them with broker.migrate = true, after which none can go back",
                  std::filesystem::absolute(data_dir).string(), identity.life.cluster_version, kOldestClusterVersion)};
}

Status MigrateIdentity(const std::filesystem::path& data_dir, bool allowed, Identity& identity) {
  if (identity.life.cluster_version >= kOldestClusterVersion) return {};
  if (!allowed) CHRONIK_RETURN_IF_ERROR(CheckMigrated(data_dir, identity));
  // The earlier release writes identity.json while it runs, and log_wal locks this file.
  if (DirectoryInUse::IsMarked(data_dir / "log_store/LOCK"))
    return Error{ErrorCode::kOverloaded, "a broker still runs on " + data_dir.string() + "; stop it first"};
  identity.life.cluster_version = kOldestClusterVersion;
  return WriteIdentity(data_dir, identity);
}

}  // namespace chronik::main
