// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/missing_mount.h"

#include <mntent.h>

#include <algorithm>
#include <array>
#include <climits>
#include <format>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace chronik::main {
namespace {

// Swap space has no path.
std::optional<std::vector<std::filesystem::path>> ReadMountPoints(const char* table) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table, "re"), &::endmntent);
  if (!file) return std::nullopt;
  std::vector<std::filesystem::path> points;
  mntent entry{};
  std::array<char, size_t{4} * PATH_MAX> line{};
  while (::getmntent_r(file.get(), &entry, line.data(), line.size()) != nullptr) {
    if (*entry.mnt_dir == '/') points.emplace_back(entry.mnt_dir);
  }
  return points;
}

// The result has no symbolic links, and no separator at its end.
std::filesystem::path ResolvedPath(const std::filesystem::path& path) {
  std::error_code ignored;
  const auto resolved = std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored);
  return resolved.has_filename() ? resolved : resolved.parent_path();
}

bool IsAtOrBelow(const std::filesystem::path& path, const std::filesystem::path& top) {
  return !top.empty() && std::ranges::mismatch(top, path).in1 == top.end();
}

}  // namespace

// A mount between the wanted one and the directory provides the disk as well. The root is never missing, though a
// chroot does not list it.
Status CheckMounted(const std::filesystem::path& directory, const MountTables& tables) {
  const auto wanted = ReadMountPoints(tables.wanted);
  const auto mounted = ReadMountPoints(tables.mounted);
  if (!wanted || !mounted) return {};
  const std::filesystem::path place = ResolvedPath(directory);
  for (const std::filesystem::path& listed : *wanted) {
    if (std::ranges::count(*mounted, listed) != 0) continue;  // to resolve it could wait for a file server
    const std::filesystem::path point = ResolvedPath(listed);
    const auto provides = [&](const auto& mount) { return IsAtOrBelow(mount, point) && IsAtOrBelow(place, mount); };
    if (!point.has_relative_path() || !IsAtOrBelow(place, point) || std::ranges::any_of(*mounted, provides)) continue;
    return Error{
        ErrorCode::kConfig,
        std::format(
            "{} is on a disk that is not mounted: {} lists {}. Mount it, or remove that line; nothing was changed",
            place.string(), tables.wanted, listed.string())};
  }
  return {};
}

}  // namespace chronik::main
