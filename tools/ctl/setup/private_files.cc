// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/private_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <format>
#include <string_view>
#include <system_error>

#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

using CreatedPaths = std::vector<std::filesystem::path>;

[[noreturn]] void ThrowNotWritten(const std::filesystem::path& path, int error) {
  if (error == EEXIST) throw Failure(kFailed, path.string() + " exists; nothing is written");
  throw Failure(kFailed, std::format("cannot write {}: {}", path.string(), std::system_category().message(error)));
}

void CreatePrivateFolder(const std::filesystem::path& folder, CreatedPaths& created) {
  std::error_code unknown;
  if (folder.empty() || std::filesystem::is_directory(folder, unknown)) return;
  CreatePrivateFolder(folder.parent_path(), created);
  if (::mkdir(folder.c_str(), S_IRWXU) != 0) ThrowNotWritten(folder, errno);
  created.push_back(folder);
}

void CreatePrivateFile(const PrivateFile& file, CreatedPaths& created) {
  const int descriptor = ::open(file.path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor < 0) ThrowNotWritten(file.path, errno);
  created.push_back(file.path);
  std::string_view rest = file.content;
  while (!rest.empty()) {
    const ssize_t written = ::write(descriptor, rest.data(), rest.size());
    if (written <= 0) break;
    rest.remove_prefix(static_cast<size_t>(written));
  }
  const bool stored = rest.empty() && ::fsync(descriptor) == 0;
  const int error = errno;
  ::close(descriptor);
  if (!stored) ThrowNotWritten(file.path, error);
}

}  // namespace

void WritePrivateFiles(const std::vector<PrivateFile>& files) {
  CreatedPaths created;
  try {
    for (const PrivateFile& file : files) {
      CreatePrivateFolder(file.path.parent_path(), created);
      CreatePrivateFile(file, created);
    }
  } catch (const Failure&) {
    for (; !created.empty(); created.pop_back()) {
      std::error_code ignored;
      std::filesystem::remove(created.back(), ignored);
    }
    throw;
  }
}

}  // namespace chronik::ctl
