// SPDX-License-Identifier: Apache-2.0
// Who a data directory belongs to, and which life of that node it is: the file identity.json in it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/model/life.h"

namespace chronik::main {

struct Identity {
  NodeId node;
  model::Life life;
  bool retired = false;        // decommissioned
  std::string log_store = {};  // id of the plugin that first stored data here; empty if not recorded
};

// identity.json records its own FileId and that of the default store's directory. `life.copied` is set if one differs.
Result<Identity> ReadIdentity(const std::filesystem::path& data_dir);

// Reads it, or makes it durably with `fresh_incarnation`. kConfig if the directory is another node's or a
// decommissioned one's, or an empty mount point, with the path and what to do; kCorrupt, kNoSpace or kStorage if the
// file cannot be read or written.
Result<Identity> ReadOrMakeIdentity(const std::filesystem::path& data_dir, NodeId node, uint64_t fresh_incarnation);
// The id of the log store plugin whose files are in the directory; empty if that is not known.
std::string StoreThatWrote(const std::filesystem::path& data_dir, const Identity& identity);
// Replaces it, durably and as a whole.
Status WriteIdentity(const std::filesystem::path& data_dir, const Identity& identity);
// The same for any small file.
Status WriteDurably(const std::filesystem::path& path, const std::string& text);

}  // namespace chronik::main
