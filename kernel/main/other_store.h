// SPDX-License-Identifier: Apache-2.0
// One of [[stores]]: an instance of its plugin, with threads of its own, so that its disk can hang or fail alone.
#pragma once

#include <filesystem>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "kernel/host/contract_log_store.h"
#include "kernel/host/plugin_slot.h"
#include "kernel/main/directory_in_use.h"
#include "kernel/main/path_guard.h"
#include "kernel/main/setup.h"
#include "kernel/model/life.h"
#include "kernel/server/shard.h"
#include "kernel/stores/store.h"

namespace chronik::main {

model::DiskSpace SpaceOf(const std::filesystem::path& directory);

class OtherStore {
 public:
  // `setup` outlives the store.
  OtherStore(const Setup& setup, size_t index, host::HostServices services, std::vector<Executor*> shards);

  // Does not touch the disk. The broker starts the store, through its options.
  Status Create(std::optional<host::CheckLevel> level);
  stores::StoreOptions options(const model::Life& life);
  void BeginStop();
  // False: its threads hang or still run, and the object must not be destroyed.
  bool AwaitStop(std::chrono::steady_clock::time_point deadline);
  void Destroy() { plugin_.Destroy(); }

 private:
  // These two run on `control_`.
  Status Start(const model::Life& life, const stores::Label& known);
  bool CheckPath();
  std::string Failure();

  const Setup& setup_;
  const config::StoreSettings& settings_;
  const host::LoadedPluginPtr loaded_;
  host::TaskPool tasks_;
  host::HostServices services_;
  host::PluginSlot<chr_log_store, host::ContractLogStore> plugin_;
  log::LogStore log_;
  PathGuard path_;
  std::optional<DirectoryInUse> in_use_;  // a plugin need not lock its files
  std::mutex mutex_;
  std::string path_failure_;  // guarded by mutex_
  std::promise<bool> stopped_;
  server::Shard control_;
};

}  // namespace chronik::main
