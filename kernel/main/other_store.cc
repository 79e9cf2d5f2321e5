// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/other_store.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <format>

#include "kernel/main/check_plugins.h"
#include "kernel/main/data_directory.h"
#include "kernel/main/missing_mount.h"
#include "kernel/main/old_copy.h"
#include "kernel/main/resources.h"
#include "kernel/main/store_owner.h"

namespace chronik::main {

model::DiskSpace SpaceOf(const std::filesystem::path& directory) {
  struct statvfs space{};
  struct stat status{};
  if (::statvfs(directory.c_str(), &space) != 0 || ::stat(directory.c_str(), &status) != 0) return {};
  // File systems that make inodes as needed report a total of 0.
  const double free_inodes =
      space.f_files != 0 ? static_cast<double>(space.f_favail) / static_cast<double>(space.f_files) : 1;
  return {static_cast<int64_t>(space.f_blocks * space.f_frsize), static_cast<int64_t>(space.f_bavail * space.f_frsize),
          status.st_dev, 100 - static_cast<int>(100 * free_inodes)};
}

OtherStore::OtherStore(const Setup& setup, size_t index, host::HostServices services, std::vector<Executor*> shards)
    : setup_(setup),
      settings_(setup.settings.stores[index]),
      loaded_(setup.store_plugins[index]),
      tasks_(BlockingThreads(shards.size())),
      services_(std::move(services)),
      log_(std::move(shards)),
      control_(std::format("store-{}", index + 1)) {
  services_.tasks = &tasks_;
  services_.on_fatal = [](const auto&...) {};  // the broker asks for the failure
}

Status OtherStore::Create(std::optional<host::CheckLevel> level) {
  auto created =
      host::PluginInstance::Create(loaded_, CHR_LOG_STORE_1, services_, InstanceOf(setup_.settings, settings_));
  if (!created.ok()) return Error{created.error().code, settings_.plugin.kind + ": " + created.error().message};
  plugin_.Fill(*std::move(created), *loaded_->log_store(), level, services_);
  CHRONIK_RETURN_IF_ERROR(log_.Attach(plugin_.table(), plugin_.self()));
  return CheckStore(setup_.settings, log_, &settings_);
}

Status OtherStore::Start(const model::Life& life, const stores::Label& known) {
  const std::string& data_dir = setup_.settings.broker.data_dir;
  CHRONIK_RETURN_IF_ERROR(CheckStoreOwner(settings_.directory, data_dir));
  // The owner may be out of sight, as in another container.
  if (DirectoryInUse::IsMarked(settings_.directory))
    return Error{ErrorCode::kConfig, settings_.directory + " is in use by another node"};
  if (known.id == 0) CHRONIK_RETURN_IF_ERROR(CheckMounted(settings_.directory));
  MakeWritableIfRestored(settings_.directory, kStoreOwnerFile);
  // An established node may have filled the store under a release that does not record the owner.
  if (!life.established) CHRONIK_RETURN_IF_ERROR(SetStoreOfOldCopyAside(settings_.directory, data_dir));
  const std::filesystem::path logs = InstanceOf(setup_.settings, settings_).data_dir;
  CHRONIK_RETURN_IF_ERROR(host::MakePrivateDirectory(logs));
  CHRONIK_RETURN_IF_ERROR(path_.Add(logs));
  CHRONIK_RETURN_IF_ERROR(plugin_.Start(log_.sink()));
  CHRONIK_RETURN_IF_ERROR(path_.Check());
  in_use_.emplace(settings_.directory);
  // A full store has to start, so that something can be deleted.
  const Status recorded = RecordStoreOwner(settings_.directory, data_dir, life.incarnation);
  if (!recorded.ok()) CHRONIK_LOG(kWarn) << recorded.error();
  return {};
}

bool OtherStore::CheckPath() {
  const Status in_place = path_.Check();
  const std::scoped_lock lock(mutex_);
  if (!in_place.ok()) path_failure_ = in_place.error().message;
  return in_place.ok();
}

std::string OtherStore::Failure() {
  const std::scoped_lock lock(mutex_);
  return path_failure_.empty() ? plugin_->failure() : path_failure_;
}

stores::StoreOptions OtherStore::options(const model::Life& life) {
  const std::string directory = NormalDirectory(settings_.directory);
  return {settings_.name,
          settings_.storage_class,
          settings_.plugin.plugin,
          directory,
          &log_,
          &control_,
          [this, directory] { return CheckPath() ? SpaceOf(directory) : model::DiskSpace{}; },
          [this, life](const stores::Label& known) { return Start(life, known); },
          [this] { return Failure(); }};
}

// A plugin that stops may write, so it is left alone if its path leads to other data.
void OtherStore::BeginStop() {
  control_.Post([this] {
    const bool in_place = CheckPath();
    if (in_place) plugin_.Stop();
    stopped_.set_value(in_place);
  });
}

bool OtherStore::AwaitStop(std::chrono::steady_clock::time_point deadline) {
  std::future<bool> stopped = stopped_.get_future();
  if (stopped.wait_until(deadline) != std::future_status::ready) {
    CHRONIK_LOG(kWarn) << "store '" << settings_.name << "' does not stop";
    return false;
  }
  control_.Stop();
  return stopped.get() && (!plugin_ || !plugin_->abandoned());
}

}  // namespace chronik::main
