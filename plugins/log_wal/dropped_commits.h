// SPDX-License-Identifier: Apache-2.0
// Remembers the groups of which a start has dropped a commit that may have completed, until the host has made up
// for it. A store has one list for synced commits (LS-46), and one for deferred ones (LS-47). FORMAT.md has the bytes.
// Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class DroppedCommits {
 public:
  struct LastEntry {
    uint64_t term = 0;
    uint64_t index = 0;
    friend auto operator<=>(const LastEntry&, const LastEntry&) = default;
  };
  static constexpr LastEntry kUnknown{UINT64_MAX, UINT64_MAX};

  // The last entry that a group with the hard state `kept` loses with `record`. Empty if no replica relies on it.
  static std::optional<LastEntry> LossOf(const Record& record, const chr_hard_state& kept);

  DroppedCommits(FileSystem& fs, std::string directory, const char* name)
      : fs_(fs), directory_(std::move(directory)), name_(name) {}

  // Reads what earlier starts have noted of `groups`. A file that cannot be read counts as naming all of them.
  void Load(const std::vector<uint64_t>& groups);
  void Add(uint64_t group, LastEntry last);
  std::optional<LastEntry> Find(uint64_t group) const;
  // Returns whether the caller has to arrange for a Save.
  bool Forget(uint64_t group);
  // Does nothing without a change. An errno.
  int Save();
  std::string path() const { return directory_ + "/" + name_; }

 private:
  using Rows = std::map<uint64_t, LastEntry>;  // by group

  static std::string Encode(const Rows& rows);
  static std::optional<Rows> Decode(File& file);

  FileSystem& fs_;
  const std::string directory_;
  const char* const name_;
  Mutex save_mutex_;  // before mutex_
  mutable Mutex mutex_;
  Rows rows_;
  bool changed_ = false;
};

}  // namespace chronik_log_wal
