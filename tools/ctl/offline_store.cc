// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/offline_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <future>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/host/metrics.h"
#include "kernel/host/plugin_instance.h"
#include "kernel/host/tasks.h"
#include "kernel/main/migration.h"
#include "kernel/main/setup.h"
#include "kernel/main/store_label.h"
#include "kernel/main/store_owner.h"
#include "kernel/metadata/apply.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/replica/checkpoint.h"
#include "kernel/server/shard.h"
#include "kernel/stores/catalog.h"
#include "tools/ctl/output.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

constexpr std::chrono::seconds kStopPatience{10};
constexpr uint64_t kReadBytes = 4 << 20;

ExitCode CodeOf(const Error& error) {
  if (error.code == ErrorCode::kCorrupt) return kDamaged;
  return error.code == ErrorCode::kConfig ? kUsage : kFailed;
}

[[noreturn]] void Throw(const Error& error) { throw Failure(CodeOf(error), error.message); }

// Reading a log repairs what a crash left behind, and so makes files. The broker must be able to open them.
void ActAsOwnerOf(const std::filesystem::path& directory) {
  struct stat owned{};
  if (::stat(directory.c_str(), &owned) != 0) throw Failure(kFailed, directory.string() + ": " + std::strerror(errno));
  if (owned.st_uid == ::geteuid()) return;
  const std::string owner = "user " + std::to_string(owned.st_uid);
  if (::geteuid() != 0) throw Failure(kFailed, directory.string() + " belongs to " + owner + ": run this as that user");
  if (::setegid(owned.st_gid) != 0 || ::seteuid(owned.st_uid) != 0)
    throw Failure(kFailed, "cannot act as " + owner + ", whose " + directory.string() + " is: " + std::strerror(errno));
}

}  // namespace

struct OfflineStore::Impl {
  server::Shard lane{"lane"};
  host::MetricsRegistry metrics;
  host::TaskPool tasks;
  host::HostServices services;
  std::unique_ptr<log::LogStore> store;
  std::unique_ptr<host::PluginInstance> plugin;
  std::optional<log::OpenedGroup> opened;
  std::string problem;  // of one of [[stores]]; without `plugin`, why it was not started

  void Start(const host::LoadedPluginPtr& loaded, const config::PluginSettings& options,
             const std::filesystem::path& directory) {
    services = {&lane, &metrics, &tasks, {}};

    const auto table = loaded->log_store();
    if (!table.ok()) Throw(table.error());
    host::InstanceSettings settings;
    settings.kind = "log_store";
    settings.options = main::ToOptionValues(options);
    settings.data_dir = directory;
    store = std::make_unique<log::LogStore>(std::vector<Executor*>{&lane});
    auto created = host::PluginInstance::Create(loaded, CHR_LOG_STORE_1, services, std::move(settings));
    if (!created.ok()) Throw(created.error());
    plugin = *std::move(created);
    if (const Status attached = store->Attach(*table, plugin->self()); !attached.ok()) Throw(attached.error());
    if (!store->durable()) throw Failure(kFailed, loaded->id + " keeps nothing on disk");
    const Status started = plugin->Start(store->sink());
    if (started.ok()) return;
    if (started.error().code == ErrorCode::kOverloaded) {
      throw Failure(kInUse, "a broker runs on " + directory.parent_path().string() + "; stop it first (" +
                                started.error().message + ")");
    }
    Throw(started.error());
  }

  // A start writes, so a store that is absent or another data directory's is left alone.
  void StartOther(const main::Setup& setup, size_t index, const stores::Catalog& catalog) {
    const config::StoreSettings& settings = setup.settings.stores[index];
    const std::filesystem::path directory = main::InstanceOf(setup.settings, settings).data_dir;
    if (const Status owned = main::CheckStoreOwner(settings.directory, setup.settings.broker.data_dir); !owned.ok()) {
      problem = "store '" + settings.name + "': " + owned.error().message;
      return;
    }
    if (!std::filesystem::is_directory(directory)) {
      problem = "store '" + settings.name + "': there is no log in " + settings.directory;
      return;
    }
    Start(setup.store_plugins[index], settings.plugin, directory);
    const stores::Verdict verdict = Judge(settings.name, catalog);
    if (verdict.state != model::StoreState::kOnline)
      problem = "store '" + settings.name + "' is " + model::NameOf(verdict.state) + ": " + verdict.detail;
  }

  stores::Verdict Judge(const std::string& name, const stores::Catalog& catalog) const {
    const auto label = main::ReadStoreLabel(*store);
    if (!label.ok()) return {model::StoreState::kFailed, label.error().message};
    return stores::JudgeStore(catalog, name, *label, HasLogs());
  }

  bool HasLogs() const {
    const auto groups = store->ListGroups();
    if (!groups.ok()) Throw(groups.error());
    return std::ranges::any_of(*groups, [](GroupId group) { return group != stores::kRecordGroup; });
  }

  // Up to kReadBytes; what is damaged in them fails all of it, so that then the first one is read alone.
  Result<std::vector<log::Entry>> Read(LogIndex from) {
    auto entries = Read(from, 0);
    return entries.ok() ? std::move(entries) : Read(from, 1);
  }
  Result<std::vector<log::Entry>> Read(LogIndex from, uint32_t max_entries) {
    std::promise<Result<std::vector<log::Entry>>> read;
    lane.Post([&] {
      log::ReadRequest request;
      request.key = static_cast<int64_t>(from.value);
      request.end_index = opened->bounds.last_index + 1;
      request.max_bytes = kReadBytes;
      request.max_entries = max_entries;
      store->Read(ShardId(0), opened->handle, request, [&](auto entries) { read.set_value(std::move(entries)); });
    });
    return read.get_future().get();
  }
  ~Impl() {
    Close();
    if (plugin) (void)plugin->Stop(kStopPatience).ok();
    lane.Stop();
  }

  void Close() {
    if (opened) store->CloseGroup(opened->handle);
    opened.reset();
  }
};

OfflineStore::OfflineStore(const Globals& globals, const std::string& set_aside_in)
    : impl_(stores_.emplace_back(std::make_unique<Impl>()).get()) {
  SetLogLevel(LogLevel::kWarn);
  const std::filesystem::path directory = std::filesystem::path(DataDirectory(globals)) / "log_store";
  if (!std::filesystem::is_directory(directory))
    throw Failure(kNotFound, "there is no log in " + directory.parent_path().string() + "; is --data-dir right?");
  ActAsOwnerOf(directory);
  if (const auto identity = main::ReadIdentity(directory.parent_path()); identity.ok()) {
    if (const Status migrated = main::CheckMigrated(directory.parent_path(), *identity); !migrated.ok())
      Throw(migrated.error());
  }
  const auto setup = main::SetUp(BrokersCommandLine(globals), config::ProgramSchema());
  if (!setup.ok()) throw Failure(kUsage, setup.error().message);
  impl_->Start(setup->plugins.at("log_store"), setup->settings.log_store, directory);
  StartOthers(*setup, set_aside_in);
}

stores::Catalog OfflineStore::ReadCatalog() {
  const auto record = Open(stores::kRecordGroup);
  if (!record.ok() && record.error().code == ErrorCode::kNotFound) return {};
  if (!record.ok()) Throw(record.error());
  auto catalog = record->checkpoint_damage ? *record->checkpoint_damage : stores::DecodeCatalog(record->checkpoint);
  if (!catalog.ok()) Throw(catalog.error());
  return *std::move(catalog);
}

void OfflineStore::KeepLogsForNextLife() {
  stores::Catalog catalog = ReadCatalog();
  if (catalog.empty()) return;
  for (auto& [name, entry] : catalog) {
    for (auto& [group, generation] : entry.logs) generation = stores::kAnyGeneration;
  }
  std::promise<Status> written;
  impl_->lane.Post([&] {
    impl_->store->Checkpoint(ShardId(0), impl_->opened->handle, stores::EncodeCatalog(catalog),
                             [&](const Status& status) { written.set_value(status); });
  });
  if (const Status status = written.get_future().get(); !status.ok()) Throw(status.error());
}

void OfflineStore::Rewrite(std::vector<log::Entry> entries, metadata::ClusterVersion version) {
  if (!store_problem().empty()) throw Failure(kFailed, store_problem());
  if (!impl_->store->has_gaps()) throw Failure(kFailed, "this log store cannot replace entries with gaps");
  impl_->store->SetClusterVersion(version);
  std::promise<Status> written;
  impl_->lane.Post([&] {
    impl_->store->Rewrite(ShardId(0), impl_->opened->handle, std::move(entries),
                          [&](const Status& status) { written.set_value(status); });
  });
  if (const Status status = written.get_future().get(); !status.ok()) Throw(status.error());
}

void OfflineStore::SkipTerms(GroupId group, uint64_t terms) {
  const auto opened = Open(group);
  if (!opened.ok()) return opened.error().code == ErrorCode::kNotFound ? void() : Throw(opened.error());
  if (!store_problem().empty()) throw Failure(kFailed, store_problem());
  const raft::HardState& before = opened->bounds.hard_state;
  std::promise<Status> written;
  impl_->lane.Post([&] {
    impl_->store->Submit(ShardId(0), opened->handle, {raft::HardState{before.term + terms, {}, before.commit}, {}},
                         [&](const Status& status) { written.set_value(status); });
  });
  if (const Status status = written.get_future().get(); !status.ok()) Throw(status.error());
}

std::vector<std::string> OfflineStore::CheckUnlistedStores(const Globals& globals) {
  const auto setup = main::SetUp(BrokersCommandLine(globals), config::ProgramSchema());
  if (!setup.ok()) throw Failure(kUsage, setup.error().message);
  stores::Catalog catalog = ReadCatalog();
  std::vector<std::string> problems;
  for (size_t i = 0; i < setup->settings.stores.size(); ++i) {
    if (!catalog[setup->settings.stores[i].name].logs.empty()) continue;
    Impl unlisted;
    unlisted.StartOther(*setup, i, catalog);
    if (unlisted.plugin && unlisted.HasLogs() && !unlisted.problem.empty()) problems.push_back(unlisted.problem);
  }
  return problems;
}

void OfflineStore::StartOthers(const main::Setup& setup, const std::string& set_aside_in) {
  const stores::Catalog catalog = ReadCatalog();
  const std::vector<config::StoreSettings>& configured = setup.settings.stores;
  for (const auto& [name, entry] : catalog) {
    const auto found = std::ranges::find(configured, name, &config::StoreSettings::name);
    Impl* store = nullptr;
    if (found != configured.end() && (!entry.logs.empty() || name == set_aside_in)) {
      store = stores_.emplace_back(std::make_unique<Impl>()).get();
      store->StartOther(setup, found - configured.begin(), catalog);
    }
    for (const auto& [group, generation] : entry.logs) elsewhere_.emplace(group, store);
    if (name != set_aside_in) continue;
    for (const GroupId group : entry.set_aside) elsewhere_[group] = store;
    set_aside_ = entry.set_aside;
  }
}

OfflineStore::~OfflineStore() = default;

std::vector<GroupId> OfflineStore::Groups() {
  auto groups = stores_.front()->store->ListGroups();
  if (!groups.ok()) Throw(groups.error());
  std::erase_if(*groups, [this](GroupId group) { return group == stores::kRecordGroup || elsewhere_.contains(group); });
  for (const auto& [group, store] : elsewhere_) groups->push_back(group);
  std::sort(groups->begin(), groups->end());
  return *std::move(groups);
}

Result<log::OpenedGroup> OfflineStore::Open(GroupId group) {
  impl_->Close();
  Impl* const store = elsewhere_.contains(group) ? elsewhere_.at(group) : stores_.front().get();
  if (store == nullptr)
    throw Failure(kUsage,
                  "group " + std::to_string(group.value) + " is in one of [[stores]]; give the broker's --config");
  if (!store->plugin) throw Failure(kNotFound, store->problem);
  impl_ = store;
  auto opened = impl_->store->OpenGroup(group, ShardId(0), false);
  if (opened.ok()) impl_->opened = *opened;
  return opened;
}

const std::string& OfflineStore::store_problem() const { return impl_->problem; }

Status OfflineStore::ForEach(LogIndex from, const std::function<bool(const log::Entry&)>& visit) {
  const log::Bounds& bounds = impl_->opened->bounds;
  LogIndex next = std::max(from, bounds.first_index);
  while (next <= bounds.last_index) {
    const auto entries = impl_->Read(next);
    if (!entries.ok())
      return Error{entries.error().code, "entry " + std::to_string(next.value) + ": " + entries.error().message};
    if (entries->empty()) return Error{ErrorCode::kCorrupt, "entry " + std::to_string(next.value) + " is missing"};
    for (const log::Entry& entry : *entries) {
      if (!visit(entry)) return {};
    }
    next = entries->back().meta.index + 1;
  }
  return {};
}

Result<metadata::ImagePtr> OfflineStore::ReadMetadata() {
  metadata::ImagePtr image = metadata::MetadataImage::Empty();
  const auto opened = Open(kMetaGroup);
  if (!opened.ok()) return opened.error().code == ErrorCode::kNotFound ? Result(image) : opened.error();
  LogIndex from{1};
  const auto checkpoint = replica::CheckpointOf(*opened);
  if (!checkpoint.ok() && opened->bounds.previous.index > LogIndex{}) return checkpoint.error();
  if (checkpoint.ok() && *checkpoint) {
    auto decoded = metadata::DecodeImage((*checkpoint)->state);
    if (!decoded.ok()) return decoded.error();
    image = *std::move(decoded);
    from = (*checkpoint)->applied.index + 1;
  }
  const Status read = ForEach(from, [&image](const log::Entry& entry) {
    if (entry.meta.kind != raft::EntryKind::kCommand) return true;
    const auto command = metadata::DecodeCommand(entry.body);
    if (!command.ok()) return true;  // verify says so
    if (auto applied = metadata::Apply(*image, *command); applied.ok()) image = applied->image;
    return true;
  });
  if (!read.ok()) return read.error();
  return image;
}

}  // namespace chronik::ctl
