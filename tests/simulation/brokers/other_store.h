// SPDX-License-Identifier: Apache-2.0
// One of a simulated node's [[stores]]. It has a volume of the machine's disk, so that backups and wipes cover it.
#pragma once

#include <string>
#include <vector>

#include "kernel/stores/store.h"
#include "tests/simulation/executor.h"
#include "tests/simulation/sim_store.h"

namespace chronik::sim::brokers {

inline std::string DirectoryOfStore(const std::string& name) { return "/data/store-" + name; }
inline constexpr const char* kDataDirectory = "/data";

inline model::DiskSpace SpaceOf(SimDisk& disk, const std::string& directory) {
  if (!disk.volumes().contains(directory)) return {};
  const auto total = static_cast<int64_t>(disk.volumes().at(directory).bytes);
  return {total, total - static_cast<int64_t>(disk.BytesInVolume(directory))};
}

class OtherStore {
 public:
  // The default store has mounted the disk.
  OtherStore(Process& process, SimDisk& disk, PluginOptions plugin, std::vector<Executor*> shards)
      : directory_(plugin.data_dir),
        disk_(disk),
        files_(disk.View()),
        control_(process, "store"),
        store_(process, disk, std::move(plugin)),
        log_(std::move(shards)) {
    CHRONIK_CHECK(log_.Attach(store_.table(), store_.self()).ok()) << "attach";
  }

  stores::StoreOptions options(const std::string& name, const std::string& storage_class) {
    const auto start = [this](const stores::Label&) -> Status {
      if (files_->MakeDirectory(directory_) != 0 || files_->SyncDirectory("/data") != 0)
        return Error{ErrorCode::kStorage, "its directory cannot be made"};
      return store_.Start(log_.sink());
    };
    const auto space = [this] { return SpaceOf(disk_, directory_); };
    return {name,       storage_class, "log_wal",
            directory_, &log_,         &control_,
            space,      start,         [this] { return store_.host().fatal_reason(); }};
  }
  bool quiet() const { return !control_.busy() && control_.queued() == 0; }
  void Stop() {
    control_.Post([this] { store_.Stop(); });
  }

 private:
  const std::string directory_;
  SimDisk& disk_;
  const std::unique_ptr<chronik_log_wal::FileSystem> files_;
  SimExecutor control_;
  SimStore store_;
  log::LogStore log_;
};

}  // namespace chronik::sim::brokers
