// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/old_copy.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <vector>

#include "kernel/base/log.h"
#include "kernel/main/identity.h"
#include "kernel/main/store_owner.h"

namespace chronik::main {
namespace {

constexpr std::string_view kAsidePrefix = "old-copy-";

Result<Identity> ReadExposed(const std::filesystem::path& data_dir) {
  auto identity = ReadIdentity(data_dir);
  if (!identity.ok() || identity->life.stamps.exposed_by != NodeId(0)) return identity;
  return Error{ErrorCode::kInvalidArgument,
               "no node has found " + data_dir.string() + " to be an old copy; nothing was changed"};
}

}  // namespace

// The directory itself stays, because it may be a mount point. identity.json goes last: it keeps the broker away.
Result<std::filesystem::path> SetOldCopyAside(const std::filesystem::path& data_dir) {
  namespace fs = std::filesystem;
  if (const auto identity = ReadIdentity(data_dir); !identity.ok() || !identity->retired)
    CHRONIK_RETURN_IF_ERROR(ReadExposed(data_dir));
  try {
    std::vector<fs::path> names;
    for (const fs::directory_entry& entry : fs::directory_iterator(data_dir)) {
      const std::string name = entry.path().filename().string();
      if (name != "identity.json" && name != "lost+found" && !name.starts_with(kAsidePrefix)) names.emplace_back(name);
    }
    names.emplace_back("identity.json");
    fs::path aside;
    for (int number = 1; aside.empty() || fs::exists(aside / "identity.json"); ++number)
      aside = data_dir / (std::string(kAsidePrefix) + std::to_string(number));
    fs::create_directory(aside, data_dir);
    for (const fs::path& name : names) fs::rename(data_dir / name, aside / name);
    return aside;
  } catch (const fs::filesystem_error& error) {
    return Error{ErrorCode::kStorage, error.what()};
  }
}

Status SetStoreOfOldCopyAside(const std::filesystem::path& store, const std::filesystem::path& data_dir) {
  namespace fs = std::filesystem;
  const auto owns_store = [&store](const fs::directory_entry& entry) {
    return entry.path().filename().string().starts_with(kAsidePrefix) && IsStoreOf(store, entry.path());
  };
  try {
    if (!fs::exists(store / "log_store") || std::ranges::none_of(fs::directory_iterator(data_dir), owns_store))
      return {};
    fs::path aside;
    for (int number = 1; aside.empty() || fs::exists(aside / "log_store"); ++number)
      aside = store / (std::string(kAsidePrefix) + std::to_string(number));
    fs::create_directory(aside, store);
    fs::rename(store / "log_store", aside / "log_store");
    CHRONIK_LOG(kWarn) << "the old copy of a store is in " << aside.string()
                       << "; delete it once the cluster is healthy";
    return {};
  } catch (const fs::filesystem_error& error) {
    return Error{ErrorCode::kStorage, error.what()};
  }
}

// Stamps grow by about one a second, so a count of milliseconds since 1970 is beyond all that witnesses know, also if a
// copy was accepted before. Theirs are then too old to be checked.
Status AcceptOldCopy(const std::filesystem::path& data_dir, WallTime now) {
  auto identity = ReadExposed(data_dir);
  if (!identity.ok()) return identity.error();
  model::Stamps& stamps = identity->life.stamps;
  const uint64_t count = std::max(static_cast<uint64_t>(now.time_since_epoch().count()), stamps.own.count + 1);
  stamps.own = {{{0, count}}, count};
  stamps.exposed_by = {};
  stamps.given_up = false;
  identity->life.copied = false;
  const std::filesystem::path file = data_dir / "identity.json";
  struct stat before{};
  const bool owned_by_other = ::stat(file.c_str(), &before) == 0 && before.st_uid != ::geteuid();
  CHRONIK_RETURN_IF_ERROR(WriteIdentity(data_dir, *identity));
  if (owned_by_other && ::chown(file.c_str(), before.st_uid, before.st_gid) != 0)
    return Error{ErrorCode::kStorage, file.string() + " cannot be given back to its owner"};
  return {};
}

}  // namespace chronik::main
