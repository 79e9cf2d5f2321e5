// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/store_owner.h"

#include <json/json.h>

#include <format>
#include <fstream>
#include <optional>
#include <string>

#include "kernel/main/identity.h"

namespace chronik::main {
namespace {

struct StoreOwner {
  std::string store;
  std::string data_dir;
  uint64_t incarnation = 0;
  friend bool operator==(const StoreOwner&, const StoreOwner&) = default;
};

std::optional<StoreOwner> ReadStoreOwner(const std::filesystem::path& store) {
  std::ifstream in(store / kStoreOwnerFile);
  Json::Value root;
  if (!Json::parseFromStream(Json::CharReaderBuilder(), in, &root, nullptr) || !root.isObject() ||
      !root["store"].isString() || !root["data_dir"].isString() || !root["incarnation"].isUInt64())
    return std::nullopt;
  return StoreOwner{root["store"].asString(), root["data_dir"].asString(), root["incarnation"].asUInt64()};
}

}  // namespace

Status CheckStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir) {
  namespace fs = std::filesystem;
  const std::optional<StoreOwner> owner = ReadStoreOwner(store);
  std::error_code ignored;
  if (!owner || !fs::equivalent(owner->store, store, ignored) || fs::equivalent(owner->data_dir, data_dir, ignored))
    return {};
  // An original that this user may not read exists too.
  std::error_code unreadable;
  if (!fs::exists(fs::path(owner->data_dir) / "identity.json", unreadable) && !unreadable) return {};
  return Error{ErrorCode::kConfig,
               std::format("{} belongs to the data directory {}, not to {}. Give a copy of a node its own copy of each "
                           "store. To move a data directory, rename the original",
                           owner->store, owner->data_dir, data_dir.string())};
}

Status RecordStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir,
                        uint64_t incarnation) {
  std::error_code ignored;
  const StoreOwner owner{std::filesystem::canonical(store, ignored).string(),
                         std::filesystem::canonical(data_dir, ignored).string(), incarnation};
  if (ReadStoreOwner(store) == owner) return {};
  Json::Value root;
  root["store"] = owner.store;
  root["data_dir"] = owner.data_dir;
  root["incarnation"] = static_cast<Json::UInt64>(incarnation);
  return WriteDurably(store / kStoreOwnerFile, Json::writeString(Json::StreamWriterBuilder(), root) + "\n");
}

bool IsStoreOf(const std::filesystem::path& store, const std::filesystem::path& data_dir) {
  const std::optional<StoreOwner> owner = ReadStoreOwner(store);
  const auto identity = ReadIdentity(data_dir);
  return owner && identity.ok() && identity->life.incarnation == owner->incarnation;
}

}  // namespace chronik::main
