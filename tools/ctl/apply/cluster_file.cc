// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/cluster_file.h"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>
#include <format>
#include <iomanip>
#include <set>
#include <sstream>

#include "kernel/base/crc32c.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// Hidden files are those of editors, and of Kubernetes in a mounted ConfigMap.
std::set<std::string> TomlFilesAt(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return {path};
  std::set<std::string> files;
  for (const auto& item : std::filesystem::directory_iterator(path, error)) {
    if (item.path().extension() == ".toml" && !item.path().filename().string().starts_with('.'))
      files.insert(item.path().string());
  }
  if (error) throw Failure(kUsage, std::format("cannot read the folder {}: {}", path, error.message()));
  if (files.empty()) throw Failure(kUsage, "the folder " + path + " has no *.toml file");
  return files;
}

void ReadOwnerKey(const Entry& root, FileIdentity& identity) {
  constexpr size_t kOwnerBytesMax = 200;
  constexpr const char* kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/";
  if (!root.Has("owner")) return;
  const std::string owner = root.String("owner");
  if (owner.empty() || owner.size() > kOwnerBytesMax || owner.find_first_not_of(kAllowed) != std::string::npos) {
    root.Refuse("owner", std::format("owner must be 1 to {} letters, digits and characters of ._-/, not '{}'",
                                     kOwnerBytesMax, owner));
  }
  if (!identity.owner.empty() && identity.owner != owner)
    root.Refuse("owner", std::format("owner is '{}', but '{}' in another file of the folder", owner, identity.owner));
  identity.owner = owner;
}

template <class T>
void AppendAll(std::vector<T>& list, const std::vector<T>& more) {
  list.insert(list.end(), more.begin(), more.end());
}

void ReadRoot(const Entry& root, const std::vector<std::string>& sections, ClusterFile& file, Faults& faults) {
  std::vector<std::string> keys = sections;
  keys.insert(keys.end(), {"owner", "prefixes", "exclude"});
  faults.Collect([&] { root.AllowOnly(keys); });
  faults.Collect([&] { ReadOwnerKey(root, file.identity); });
  faults.Collect([&] { AppendAll(file.scope.prefixes, root.Strings("prefixes")); });
  faults.Collect([&] { AppendAll(file.scope.exclusions, root.Strings("exclude")); });
  if (file.prefixes_place.empty()) file.prefixes_place = root.Place("prefixes");
  for (const std::string& section : sections) {
    if (!root.Has(section)) continue;
    faults.Collect([&] {
      const std::vector<Entry> tables = root.Tables(section);
      AppendAll(file.entries[section], tables);
    });
  }
}

// The result is stored, so its form never changes.
std::string ImpliedOwner(const std::filesystem::path& path, const std::vector<std::string>& prefixes) {
  constexpr size_t kListBytesMax = 200;
  std::string list;
  for (const std::string& prefix : std::set(prefixes.begin(), prefixes.end()))
    list += (list.empty() ? "\"" : ", \"") + prefix + "\"";
  return std::format("{} [{}]", path.filename().string(), list.size() <= kListBytesMax ? list : ChecksumText(list));
}

}  // namespace

bool NameScope::Excludes(const std::string& name) const {
  return std::ranges::any_of(exclusions, [&name](const std::string& pattern) {
    return pattern == name || ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  });
}

bool NameScope::Covers(const std::string& name) const {
  return !Excludes(name) &&
         std::ranges::any_of(prefixes, [&name](const std::string& prefix) { return name.starts_with(prefix); });
}

void WarnOfPatterns(const std::vector<std::string>& prefixes) {
  for (const std::string& prefix : prefixes) {
    const size_t wildcard = prefix.find_first_of("*?");
    if (wildcard == std::string::npos) continue;
    Warn(std::format("the prefix '{}' is no pattern, and matches only names with a '{}'; did you mean '{}'?", prefix,
                     prefix[wildcard], prefix.substr(0, wildcard)));
  }
}

ClusterFile ClusterFile::Read(const std::string& path, const std::vector<std::string>& sections, Faults& faults) {
  ClusterFile file;
  bool parsed = true;
  for (const std::string& name : TomlFilesAt(path))
    parsed = faults.Collect([&] { ReadRoot(Entry::Read(name), sections, file, faults); }) && parsed;
  // Without a whole file, the plan would report faults that are none.
  if (!parsed) faults.ThrowIfAny();
  WarnOfPatterns(file.scope.prefixes);
  std::filesystem::path absolute = std::filesystem::absolute(path).lexically_normal();
  if (!absolute.has_filename()) absolute = absolute.parent_path();
  file.identity.implied = ImpliedOwner(absolute, file.scope.prefixes);
  file.identity.place = ChecksumText(absolute.string());
  file.identity.is_folder = std::filesystem::is_directory(absolute);
  return file;
}

std::string ChecksumText(const std::string& text) {
  std::ostringstream out;
  out << std::hex << std::setw(8) << std::setfill('0') << Crc32c(AsBytes(text));
  return out.str();
}

}  // namespace chronik::ctl
