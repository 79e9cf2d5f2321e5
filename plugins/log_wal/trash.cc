// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/trash.h"

#include <cstring>
#include <format>
#include <vector>

namespace chronik_log_wal {

void Trash::Warn(const std::string& path, int refusal) const {
  host_.Log(CHR_LOG_WARN, std::format("{} cannot be removed: {}; it is tried again", path, std::strerror(refusal)));
}

int Trash::AddDirectory(const std::string& path, int refusal) {
  const std::string moved = root_ + "/trash-" + path.substr(path.rfind('/') + 1);
  if (const int error = fs_.Rename(path, moved)) return IsRefusal(error) ? EBUSY : error;
  Warn(moved, refusal);
  return 0;
}

void Trash::AddSegment(const std::string& path, int refusal) {
  const std::scoped_lock lock(mutex_);
  if (segments_.insert(path).second) Warn(path, refusal);
}

int Trash::Empty() {
  std::vector<std::string> names;
  int error = fs_.List(root_, &names);
  for (const std::string& name : names) {
    if (name.starts_with("trash-") && fs_.RemoveDirectory(root_ + "/" + name) != 0) error = EBUSY;
  }
  const std::scoped_lock lock(mutex_);
  std::erase_if(segments_, [this](const std::string& path) {
    return fs_.Remove(path + ".rix") == 0 && fs_.Remove(path + ".log") == 0;
  });
  return segments_.empty() ? error : EBUSY;
}

}  // namespace chronik_log_wal
