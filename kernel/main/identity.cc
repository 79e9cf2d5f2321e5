// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/identity.h"

#include <fcntl.h>
#include <json/json.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <system_error>
#include "kernel/base/log.h"
#include "kernel/base/shell_word.h"
#include "kernel/base/start_errors.h"
#include "kernel/main/file_id.h"
#include "kernel/main/missing_mount.h"
#include "kernel/main/sealed_json.h"

namespace chronik::main {
namespace {

namespace fs = std::filesystem;

Error Failed(const fs::path& path, const std::string& what) {
  const ErrorCode code = errno == ENOSPC || errno == EDQUOT ? ErrorCode::kNoSpace : ErrorCode::kStorage;
  return {code, path.string() + ": " + what + ": " + std::strerror(errno)};
}

Status SyncDirectory(const fs::path& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return Failed(directory, "cannot be opened");
  const bool synced = ::fsync(fd) == 0;
  Status status;
  if (!synced) status = Failed(directory, "cannot be synced");
  ::close(fd);
  return status;
}

Json::Value StampAsJson(const model::Stamp& stamp) {
  Json::Value out;
  out["run"] = static_cast<Json::UInt64>(stamp.run);
  out["count"] = static_cast<Json::UInt64>(stamp.count);
  return out;
}

uint64_t NumberAt(const Json::Value& object, const char* key) {
  return object.isObject() && object[key].isUInt64() ? object[key].asUInt64() : 0;
}

model::Stamp ParseStamp(const Json::Value& stamp) { return {NumberAt(stamp, "run"), NumberAt(stamp, "count")}; }

void PutStamps(const model::Stamps& stamps, Json::Value& root) {
  if (stamps.own.count != 0) root["stamp"] = static_cast<Json::UInt64>(stamps.own.count);
  for (const model::Stamp& first : stamps.own.runs) root["runs"].append(StampAsJson(first));
  for (const auto& [node, witnessed] : stamps.witnessed) {
    Json::Value& one = root["witnessed"].append(StampAsJson(witnessed.stamp));
    one["node_id"] = static_cast<Json::UInt64>(node.value);
    one["incarnation"] = static_cast<Json::UInt64>(witnessed.incarnation);
  }
  if (stamps.exposed_by != NodeId(0)) root["old_copy_witness"] = static_cast<Json::UInt64>(stamps.exposed_by.value);
  if (stamps.given_up) root["given_up"] = true;
}

model::Stamps ParseStamps(const Json::Value& root) {
  model::Stamps stamps;
  stamps.own.count = NumberAt(root, "stamp");
  for (const Json::Value& first : root["runs"]) stamps.own.runs.push_back(ParseStamp(first));
  for (const Json::Value& one : root["witnessed"])
    stamps.witnessed[NodeId(NumberAt(one, "node_id"))] = {NumberAt(one, "incarnation"), ParseStamp(one)};
  stamps.exposed_by = NodeId(NumberAt(root, "old_copy_witness"));
  stamps.given_up = root["given_up"] == true;
  return stamps;
}

Json::Value FileIdAsJson(const FileId& id) {
  Json::Value out;
  out["inode"] = static_cast<Json::UInt64>(id.inode);
  out["birth_ns"] = static_cast<Json::UInt64>(id.birth_ns);
  return out;
}

bool IsCopy(const fs::path& path, const Json::Value& recorded) {
  return IsOtherFile(FileIdOf(path), {NumberAt(recorded, "inode"), NumberAt(recorded, "birth_ns")});
}

Result<Identity> Parse(const fs::path& path, const std::string& text) {
  Json::Value root;
  const std::unique_ptr<Json::CharReader> reader(Json::CharReaderBuilder().newCharReader());
  const bool read = reader->parse(text.data(), text.data() + text.size(), &root, nullptr);
  if (!read || !root.isObject() || !root["version"].isUInt() || !root["node_id"].isUInt64() ||
      !root["incarnation"].isUInt64()) {
    return Error{
        ErrorCode::kCorrupt,
        path.string() +
            " is damaged. Without cluster.enabled, remove this file only: it is made anew, and nothing is lost. "
            "In a cluster, move the data directory aside and keep it until the cluster is healthy: the node then joins "
            "as a new one"};
  }
  const unsigned version = root["version"].asUInt();  // the cluster version
  if (version < metadata::kFirstClusterVersion || version > metadata::kNewestClusterVersion) {
    return Error{ErrorCode::kUnsupportedVersion, path.string() + " is of version " + root["version"].asString() +
                                                     ", which this release does not know; run the newer release"};
  }
  Identity identity{NodeId(root["node_id"].asUInt64()), {root["incarnation"].asUInt64(), std::nullopt, {}, false}};
  identity.life.cluster_version = static_cast<metadata::ClusterVersion>(version);
  if (root["generation"].isUInt()) identity.life.generation = root["generation"].asUInt();
  for (const Json::Value& founder : root["founders"]) {
    if (founder.isUInt64()) identity.life.founders.emplace_back(founder.asUInt64());
  }
  identity.life.established = root["established"].isBool() && root["established"].asBool();
  if (root["cluster_id"].isString()) identity.life.cluster_id = root["cluster_id"].asString();
  for (const Json::Value& cofounder : root["cofounders"]) {
    if (cofounder.isObject() && cofounder["node_id"].isUInt64() && cofounder["incarnation"].isUInt64())
      identity.life.cofounders[NodeId(cofounder["node_id"].asUInt64())] = cofounder["incarnation"].asUInt64();
  }
  identity.life.stamps = ParseStamps(root);
  identity.life.sink_epoch = NumberAt(root, "sink_epoch");
  identity.life.copied = root["copied"] == true || IsCopy(path, root["file_id"]) ||
                         IsCopy(path.parent_path() / "log_store", root["log_store_id"]);
  identity.retired = root["retired"].isBool() && root["retired"].asBool();
  if (root["log_store"].isString()) identity.log_store = root["log_store"].asString();
  return identity;
}

// Beside, then renamed: a crash leaves either no file or a whole one. `text_for` gets the path of the new file.
Status ReplaceFile(const fs::path& path, const std::function<std::string(const fs::path&)>& text_for) {
  const fs::path fresh = path.string() + ".new";
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return Failed(fresh, "cannot be created");
  const std::string text = text_for(fresh);
  Status status;
  if (::write(fd, text.data(), text.size()) != static_cast<ssize_t>(text.size()) || ::fsync(fd) != 0)
    status = Failed(fresh, "cannot be written");
  ::close(fd);
  CHRONIK_RETURN_IF_ERROR(status);
  if (::rename(fresh.c_str(), path.c_str()) != 0) return Failed(path, "cannot be put in place");
  return SyncDirectory(path.parent_path());
}

}  // namespace

Status WriteDurably(const fs::path& path, const std::string& text) {
  return ReplaceFile(path, [&text](const fs::path&) { return text; });
}

Result<Identity> ReadIdentity(const fs::path& data_dir) {
  const fs::path path = data_dir / "identity.json";
  std::ifstream in(path);
  std::ostringstream text;
  text << in.rdbuf();
  if (!in && errno == EACCES) {
    return Error{ErrorCode::kConfig, path.string() + " belongs to another user; run: chown -R " +
                                         std::to_string(::geteuid()) + " " +
                                         ShellWord(fs::absolute(data_dir).string())};
  }
  if (!in) return Failed(path, "cannot be read");
  const std::optional<std::string> corrected = WithoutFlippedBit(text.str());
  if (corrected)
    CHRONIK_LOG(kWarn) << path.string() << " has a flipped bit, which its checksum corrects; check the disk";
  return Parse(path, corrected.value_or(text.str()));
}

Result<Identity> ReadOrMakeIdentity(const fs::path& data_dir, NodeId node, uint64_t fresh_incarnation) {
  std::error_code error;
  if (!fs::exists(data_dir / "identity.json", error)) CHRONIK_RETURN_IF_ERROR(CheckMounted(data_dir));
  fs::create_directories(data_dir, error);
  if (error)
    return Error{StartErrorOf(error.value()),
                 "broker.data_dir: " + data_dir.string() + " cannot be made: " + error.message()};
  if (fs::exists(data_dir / "identity.json", error) || error) {  // reading it names the cause of the error
    auto identity = ReadIdentity(data_dir);
    if (identity.ok() && identity->retired) {
      return Error{ErrorCode::kConfig, "this node was decommissioned; move the data directory " +
                                           fs::absolute(data_dir).string() +
                                           " aside to join as a new broker, as `chronikctl cluster rejoin` does"};
    }
    if (!identity.ok() || identity->node == node) return identity;
    return Error{ErrorCode::kConfig, "the data directory " + fs::absolute(data_dir).string() + " belongs to node " +
                                         std::to_string(identity->node.value) + ", and this is node " +
                                         std::to_string(node.value) +
                                         ": set cluster.node_id or broker.data_dir right; nothing was changed"};
  }
  const Identity made{node, {fresh_incarnation, std::nullopt, {}, false}};
  CHRONIK_RETURN_IF_ERROR(WriteIdentity(data_dir, made));
  return made;
}

std::string StoreThatWrote(const fs::path& data_dir, const Identity& identity) {
  // Release 0.1.0 did not record its store, but only log_wal has these directories.
  std::error_code ignored;
  const bool is_wal = fs::is_directory(data_dir / "log_store/journal", ignored) &&
                      fs::is_directory(data_dir / "log_store/groups", ignored);
  return identity.log_store.empty() && is_wal ? "chronik.log.wal" : identity.log_store;
}

Status WriteIdentity(const fs::path& data_dir, const Identity& identity) {
  Json::Value root;
  root["version"] = identity.life.cluster_version;
  root["node_id"] = static_cast<Json::UInt64>(identity.node.value);
  root["incarnation"] = static_cast<Json::UInt64>(identity.life.incarnation);
  if (identity.life.generation) root["generation"] = *identity.life.generation;
  for (const NodeId founder : identity.life.founders) root["founders"].append(static_cast<Json::UInt64>(founder.value));
  if (identity.life.established) root["established"] = true;
  if (!identity.life.cluster_id.empty()) root["cluster_id"] = identity.life.cluster_id;
  for (const auto& [node, incarnation] : identity.life.cofounders) {
    Json::Value& cofounder = root["cofounders"].append(Json::Value());
    cofounder["node_id"] = static_cast<Json::UInt64>(node.value);
    cofounder["incarnation"] = static_cast<Json::UInt64>(incarnation);
  }
  PutStamps(identity.life.stamps, root);
  if (identity.life.sink_epoch != 0) root["sink_epoch"] = static_cast<Json::UInt64>(identity.life.sink_epoch);
  if (!identity.log_store.empty()) root["log_store"] = identity.log_store;
  if (identity.retired) root["retired"] = true;
  if (identity.life.copied) root["copied"] = true;
  root["log_store_id"] = FileIdAsJson(FileIdOf(data_dir / "log_store"));
  root[kChecksumKey] = kBlankChecksum;
  // Each write makes a new file, so even a copy over the present one is noticed.
  return ReplaceFile(data_dir / "identity.json", [&root](const fs::path& fresh) {
    root["file_id"] = FileIdAsJson(FileIdOf(fresh));
    return Seal(Json::writeString(Json::StreamWriterBuilder(), root) + "\n");
  });
}

}  // namespace chronik::main
