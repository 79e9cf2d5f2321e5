// SPDX-License-Identifier: Apache-2.0
#include "kernel/host/plugin_instance.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>
#include <vector>

#include "kernel/base/log.h"
#include "kernel/base/shell_word.h"
#include "kernel/host/plugin_services.h"

namespace chronik::host {
namespace {

namespace fs = std::filesystem;

constexpr Duration kGrace = std::chrono::seconds(5);  // what a plugin gets beyond the timeout that it was told

// I/O may work at the next start: a port is free again, or a mount or a server is there.
ErrorCode CodeOfFailedCall(const LoadedPlugin& plugin, chr_status status) {
  switch (status) {
    case CHR_E_CONFIG: return ErrorCode::kConfig;
    case CHR_E_CORRUPT: return ErrorCode::kCorrupt;
    case CHR_E_NO_SPACE: return ErrorCode::kNoSpace;
    case CHR_E_IO: return plugin.log_store().ok() ? ErrorCode::kStorage : ErrorCode::kOverloaded;
    case CHR_E_BUSY:
    case CHR_E_CLOSED:
    case CHR_E_NO_MEMORY:
    case CHR_E_TIMEOUT: return ErrorCode::kOverloaded;
    default: return ErrorCode::kPlugin;
  }
}

Error FromPlugin(const LoadedPlugin& plugin, const std::string& call, chr_status status, const std::string& message) {
  return {CodeOfFailedCall(plugin, status), "plugin " + plugin.id + " failed to " + call + " (status " +
                                                std::to_string(status) +
                                                "): " + (message.empty() ? "it gave no reason" : message)};
}

chr_error NewError() {
  chr_error error{};
  error.struct_size = sizeof error;
  return error;
}

// The plugin may have left out the NUL.
std::string TextOf(const chr_error& error) { return {error.message, ::strnlen(error.message, sizeof error.message)}; }

bool HasTypeOf(const PluginOption& option, const OptionValue& value) {
  if (option.type == "float") return std::holds_alternative<double>(value);
  const bool number =
      option.type == "int" || option.type == "bytes" || option.type == "duration" || option.type == "bool";
  return number ? std::holds_alternative<int64_t>(value) : std::holds_alternative<std::string>(value);
}

const PluginOption* FindOption(const LoadedPlugin& plugin, const std::string& key) {
  for (const PluginOption& option : plugin.options) {
    if (option.key == key) return &option;
  }
  return nullptr;
}

Status CheckTypes(const LoadedPlugin& plugin, const OptionValues& values) {
  for (const auto& [key, value] : values) {
    const PluginOption* option = FindOption(plugin, key);
    if (option == nullptr) return Error{ErrorCode::kConfig, "plugin " + plugin.id + " has no option '" + key + "'"};
    if (!HasTypeOf(*option, value)) {
      return Error{ErrorCode::kConfig, "option '" + key + "' of plugin " + plugin.id + " is of type " + option->type};
    }
  }
  return {};
}

// A plugin syncs only within its directory, so a power cut could take that directory's name and all that is below.
// Failures are left to the plugin's own syncs, because a parent may be unreadable or on a file system without syncs.
void SyncParents(const fs::path& directory) {
  struct stat own{};
  if (::stat(directory.c_str(), &own) != 0) return;
  std::error_code ignored;
  for (fs::path path = fs::canonical(directory, ignored); path.has_relative_path(); path = path.parent_path()) {
    const int parent = ::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0) return;
    struct stat found{};
    const bool synced = ::fstat(parent, &found) == 0 && found.st_dev == own.st_dev && ::fsync(parent) == 0;
    ::close(parent);
    if (!synced) return;
  }
}

}  // namespace

Status MakePrivateDirectory(const fs::path& directory) {
  if (directory.empty()) return {};
  const auto failed = [&](const std::error_code& ec) {
    return Error{ErrorCode::kConfig, "data directory " + directory.string() + ": " + ec.message() +
                                         "; choose another broker.data_dir, or another directory for the store"};
  };
  std::error_code ec;
  if (directory.has_parent_path()) fs::create_directories(directory.parent_path(), ec);
  if (ec) return failed(ec);
  const bool made = ::mkdir(directory.c_str(), 0700) == 0;
  if (!made && errno != EEXIST) return failed({errno, std::generic_category()});
  if (made || fs::is_empty(directory, ec)) SyncParents(directory);  // an earlier start may have ended before its sync
  if (made) return {};
  if (!fs::is_directory(directory, ec)) return failed(std::make_error_code(std::errc::not_a_directory));
  // Only the owner may change the mode. A volume of Kubernetes may belong to another user and be ours by its group.
  struct stat found{};
  if (::stat(directory.c_str(), &found) != 0) return failed({errno, std::generic_category()});
  if (found.st_uid == ::geteuid()) fs::permissions(directory, fs::perms::owner_all, ec);
  if (::faccessat(AT_FDCWD, directory.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) == 0) return {};
  if (errno != EACCES) return failed({errno, std::generic_category()});
  return Error{ErrorCode::kConfig, "data directory " + directory.string() + " belongs to user " +
                                       std::to_string(found.st_uid) + "; run: chown -R " + std::to_string(::geteuid()) +
                                       " " + ShellOperand(directory.parent_path().string())};
}

PluginInstance::PluginInstance(std::unique_ptr<HostSide> host) : host_(std::move(host)) {}

const LoadedPlugin& PluginInstance::plugin() const { return host_->plugin(); }
std::string PluginInstance::failure() const { return host_->failure(); }

Result<std::unique_ptr<PluginInstance>> PluginInstance::Create(LoadedPluginPtr plugin, const std::string& interface_id,
                                                               HostServices& services, InstanceSettings settings) {
  CHRONIK_RETURN_IF_ERROR(CheckTypes(*plugin, settings.options));
  for (const PluginOption& option : plugin->options) {
    if (settings.options.contains(option.key)) continue;
    return Error{ErrorCode::kConfig, "option '" + option.key + "' of plugin " + plugin->id + " has no value"};
  }
  if (settings.make_data_dir) CHRONIK_RETURN_IF_ERROR(MakePrivateDirectory(settings.data_dir));

  std::unique_ptr<PluginInstance> instance(
      new PluginInstance(std::make_unique<HostSide>(plugin, services, std::move(settings))));
  const chr_plugin& d = plugin->descriptor;
  chr_error error = NewError();
  if (d.validate != nullptr) {
    const chr_status status = d.validate(instance->host_->host(), &error);
    if (status < 0) return FromPlugin(*plugin, "validate its options", status, TextOf(error));
  }
  error = NewError();
  const chr_status status = d.create(instance->host_->host(), interface_id.c_str(), &instance->self_, &error);
  if (status < 0) {
    instance->self_ = nullptr;
    return FromPlugin(*plugin, "create an instance of " + interface_id, status, TextOf(error));
  }
  return instance;
}

Status PluginInstance::Start(const void* sink, Duration timeout) {
  CHRONIK_CHECK(state_ == State::kCreated) << "a plugin instance starts once";
  chr_error error = NewError();
  state_ = State::kStopped;
  const chr_status status = plugin().descriptor.start(self_, sink, host_->start_done.done(), &error);
  if (status < 0) return FromPlugin(plugin(), "start", status, TextOf(error));
  if (status == CHR_PENDING) {
    if (!host_->start_done.Wait(timeout)) {
      state_ = State::kAbandoned;
      return Error{ErrorCode::kTimedOut, "plugin " + plugin().id + " did not start in time"};
    }
    const chr_status late = host_->start_done.status();
    if (late < 0) return FromPlugin(plugin(), "start", late, host_->start_done.message());
  }
  state_ = State::kRunning;
  return {};
}

Status PluginInstance::Reconfigure(const OptionValues& changed) {
  CHRONIK_RETURN_IF_ERROR(CheckTypes(plugin(), changed));
  OptionValues before;
  std::vector<const char*> keys;
  for (const auto& [key, value] : changed) {
    if (plugin().descriptor.reconfigure == nullptr || !FindOption(plugin(), key)->dynamic) {
      return Error{ErrorCode::kConfig, "option '" + key + "' of plugin " + plugin().id + " changes by a restart only"};
    }
    before.emplace(key, host_->Option(key));
    keys.push_back(key.c_str());
  }
  if (keys.empty()) return {};
  host_->SetOptions(changed);
  chr_error error = NewError();
  const chr_status status = plugin().descriptor.reconfigure(self_, keys.data(), keys.size(), &error);
  if (status >= 0) return {};
  host_->SetOptions(before);
  return FromPlugin(plugin(), "take new options", status, TextOf(error));
}

Status PluginInstance::Call(const std::string& what, const std::function<chr_status(chr_done)>& call,
                            Duration timeout) {
  DoneWaiter& done = host_->calls_done.emplace_back();  // stays: it may be told after the timeout
  const chr_status status = call(done.done());
  if (status == CHR_PENDING && !done.Wait(timeout))
    return Error{ErrorCode::kTimedOut, "plugin " + plugin().id + " did not " + what + " in time"};
  const chr_status result = status == CHR_PENDING ? done.status() : status;
  if (result < 0) return FromPlugin(plugin(), what, result, done.message());
  return {};
}

Status PluginInstance::Stop(Duration timeout) {
  if (state_ != State::kRunning) return {};
  state_ = State::kStopped;
  const auto ns = static_cast<uint64_t>(std::max(timeout, Duration::zero()).count());
  Status stopped =
      Call("stop", [&](chr_done done) { return plugin().descriptor.stop(self_, ns, done); }, timeout + kGrace);
  if (!stopped.ok() && stopped.error().code == ErrorCode::kTimedOut) state_ = State::kAbandoned;
  return stopped;
}

PluginInstance::~PluginInstance() {
  if (const Status stopped = Stop(kGrace); !stopped.ok()) CHRONIK_LOG(kWarn) << stopped.error().message;
  if (state_ != State::kAbandoned && !host_->EndTasks(kGrace)) state_ = State::kAbandoned;
  if (state_ == State::kAbandoned) {
    CHRONIK_LOG(kError) << "plugin " << plugin().id << " is still busy; its instance is left as it is";
    (void)host_.release();
    return;
  }
  if (self_ != nullptr) plugin().descriptor.destroy(self_);
}

}  // namespace chronik::host
