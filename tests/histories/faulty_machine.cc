// SPDX-License-Identifier: Apache-2.0
// A library for LD_PRELOAD that gives one broker a clock that jumps, a disk that fills, a sink that fails, and a record
// of its unsynced writes. machine.py sets the faults and performs the power cut.
//
// FAULTY_DATA and FAULTY_SINK name the data directory and the sink's. FAULTY_STATE names a directory on the same tmpfs
// as the data, because tmpfs never reuses an inode number:
//   control     the struct Control
//   INODE.dir   a directory's entries at its last sync, as lines of "d|f INODE NAME"
//   INODE       a hard link to each file of such a list, which keeps the file after an unsynced removal
//   INODE.undo  an Undo for each change of a file since its last sync
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace chronik::histories {
namespace {

// A fault is on while its setting is not 0, and counts the calls that it changes.
struct Fault {
  std::atomic<int64_t> setting;
  std::atomic<int64_t> hits;

  int64_t Hit() {
    const int64_t value = setting;
    if (value != 0) ++hits;
    return value;
  }
};

struct Control {
  Fault clock;  // the setting is the offset in seconds
  Fault full_disk;
  Fault sink;
  Fault hanging_syncs;
  Fault failing_syncs;
};

// The overwritten bytes follow it.
struct Undo {
  int64_t position;
  int64_t overwritten_bytes;
  int64_t changed_bytes;
  int64_t file_bytes;
};

// A sync takes no time on tmpfs, so a power cut would hardly ever fall into one.
constexpr useconds_t kSyncMicroseconds = 1500;

void Require(bool condition, const char* what) {
  if (condition) return;
  std::perror(what);
  std::abort();
}

const char* Variable(const char* name) {
  const char* const value = std::getenv(name);
  Require(value != nullptr, name);
  return value;
}

// Returns the descriptor of a file that must open, without passing through this library.
int OpenDirectly(const std::string& path, int flags) {
  const auto fd = static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path.c_str(), flags | O_CLOEXEC, 0600));
  Require(fd >= 0, path.c_str());
  return fd;
}

void WriteDirectly(const std::string& path, int flags, std::string_view bytes) {
  const int fd = OpenDirectly(path, O_WRONLY | O_CREAT | flags);
  Require(::syscall(SYS_write, fd, bytes.data(), bytes.size()) == std::ssize(bytes), path.c_str());
  ::close(fd);
}

struct Machine {
  Machine() {
    const int fd = OpenDirectly(state + "/control", O_RDWR);
    control = static_cast<Control*>(::mmap(nullptr, sizeof(Control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0));
    Require(control != MAP_FAILED, "mmap");
    ::close(fd);
  }

  std::string StateOf(ino_t inode, const char* ending) const { return state + "/" + std::to_string(inode) + ending; }

  const std::string data = Variable("FAULTY_DATA");
  const std::string sink = Variable("FAULTY_SINK");
  const std::string state = Variable("FAULTY_STATE");
  Control* control = nullptr;
  std::mutex disk;  // makes a change and its Undo one step
};

// Never destroyed, because threads still write while the process exits.
Machine& TheMachine() {
  static auto* const machine = new Machine;
  return *machine;
}

std::string LinkOf(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

bool IsBelow(int fd, const std::string& directory) {
  // Most writes go to an eventfd, and this test is the cheaper one.
  struct stat status{};
  if (::fstat(fd, &status) != 0 || !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) return false;
  std::array<char, PATH_MAX> path{};
  return ::readlink(LinkOf(fd).c_str(), path.data(), path.size() - 1) > 0 &&
         std::string_view(path.data()).starts_with(directory);
}

bool IsOnDisk(const char* path) { return std::string_view(path).starts_with(TheMachine().data); }

struct stat StatusOf(int fd) {
  struct stat status{};
  Require(::fstat(fd, &status) == 0, "fstat");
  return status;
}

int Fail(int error) {
  errno = error;
  return -1;
}

enum class Change : uint8_t { kOverwrite, kAllocate, kResize };

// Records how to take back a change of the range from `position` to `end`, and then runs it. A resize ends at the new
// size.
template <class Call>
int64_t ChangeFile(int fd, Change change, int64_t position, int64_t end, Call call) {
  Machine& machine = TheMachine();
  const std::lock_guard lock(machine.disk);
  const struct stat file = StatusOf(fd);
  if (end > file.st_size && machine.control->full_disk.Hit() != 0) return Fail(ENOSPC);
  if (change == Change::kResize) end = file.st_size;
  const int64_t changed = change == Change::kAllocate ? 0 : std::max<int64_t>(0, end - position);
  const Undo undo{position, std::clamp<int64_t>(file.st_size - position, 0, changed), changed, file.st_size};
  std::string record(reinterpret_cast<const char*>(&undo), sizeof undo);
  record.resize(sizeof undo + undo.overwritten_bytes);
  const int reader = OpenDirectly(LinkOf(fd), O_RDONLY);
  Require(::pread(reader, record.data() + sizeof undo, undo.overwritten_bytes, position) == undo.overwritten_bytes,
          "pread");
  ::close(reader);
  WriteDirectly(machine.StateOf(file.st_ino, ".undo"), O_APPEND, record);
  return call();
}

// Returns false if the entry was renamed or removed after it was listed.
bool KeepFile(int directory, const dirent& entry) {
  const std::string kept = TheMachine().StateOf(entry.d_ino, "");
  if (::access(kept.c_str(), F_OK) == 0) return true;
  const auto fd = static_cast<int>(::syscall(SYS_openat, directory, entry.d_name, O_PATH | O_CLOEXEC));
  if (fd < 0) return false;
  const bool linked = StatusOf(fd).st_ino == entry.d_ino &&
                      ::linkat(AT_FDCWD, LinkOf(fd).c_str(), AT_FDCWD, kept.c_str(), AT_SYMLINK_FOLLOW) == 0;
  ::close(fd);
  return linked;
}

std::optional<std::string> TryToList(int fd) {
  DIR* const directory = ::opendir(LinkOf(fd).c_str());
  Require(directory != nullptr, "opendir");
  std::string lines;
  bool stable = true;
  while (const dirent* const entry = ::readdir(directory)) {
    const std::string name = entry->d_name;
    if (name == "." || name == ".." || (entry->d_type != DT_DIR && entry->d_type != DT_REG)) continue;
    stable = stable && (entry->d_type == DT_DIR || KeepFile(fd, *entry));
    lines += (entry->d_type == DT_DIR ? "d " : "f ") + std::to_string(entry->d_ino) + " " + name + "\n";
  }
  ::closedir(directory);
  return stable ? std::optional(lines) : std::nullopt;
}

// As in POSIX, the sync of a file does not cover its name, and that of a directory covers nothing but names.
int Sync(int fd) {
  Machine& machine = TheMachine();
  if (!IsBelow(fd, machine.data)) return static_cast<int>(::syscall(SYS_fsync, fd));
  do {
    ::usleep(kSyncMicroseconds);
  } while (machine.control->hanging_syncs.Hit() != 0);
  if (machine.control->failing_syncs.Hit() != 0) return Fail(EIO);
  const std::lock_guard lock(machine.disk);
  const struct stat status = StatusOf(fd);
  if (!S_ISDIR(status.st_mode)) {
    ::unlink(machine.StateOf(status.st_ino, ".undo").c_str());
    return 0;
  }
  std::optional<std::string> lines;
  while (!lines) lines = TryToList(fd);
  const std::string fresh = machine.StateOf(status.st_ino, ".new");
  WriteDirectly(fresh, O_TRUNC, *lines);
  return ::rename(fresh.c_str(), machine.StateOf(status.st_ino, ".dir").c_str());
}

}  // namespace

// The functions of libc that the broker and its plugins write with. A mode is a variadic argument there, which the
// supported platforms pass like a fixed one.
int Open(const char* path, int flags, mode_t mode) __asm__("open");
int OpenAt(int directory, const char* path, int flags, mode_t mode) __asm__("openat");
int MakeDirectory(const char* path, mode_t mode) __asm__("mkdir");
ssize_t Write(int fd, const void* bytes, size_t size) __asm__("write");
ssize_t WriteAt(int fd, const iovec* parts, int count, off_t position) __asm__("pwritev");
int Truncate(int fd, off_t size) __asm__("ftruncate");
int Allocate(int fd, int mode, off_t position, off_t size) __asm__("fallocate");
int SyncAll(int fd) __asm__("fsync");
int SyncData(int fd) __asm__("fdatasync");
int FileSystemStatus(const char* path, struct statvfs* status) __asm__("statvfs");
int ReadClock(clockid_t clock, timespec* time) __asm__("clock_gettime");

int Truncate(int fd, off_t size) {
  const auto call = [&] { return ::syscall(SYS_ftruncate, fd, size); };
  return static_cast<int>(IsBelow(fd, TheMachine().data) ? ChangeFile(fd, Change::kResize, size, size, call) : call());
}

int Open(const char* path, int flags, mode_t mode) {
  const auto call = [&](int with) { return static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path, with, mode)); };
  if (!IsOnDisk(path)) return call(flags);
  if ((flags & O_CREAT) != 0 && ::access(path, F_OK) != 0 && TheMachine().control->full_disk.Hit() != 0)
    return Fail(ENOSPC);
  const int fd = call(flags & ~O_TRUNC);
  if (fd >= 0 && (flags & O_TRUNC) != 0) Require(Truncate(fd, 0) == 0, path);
  return fd;
}

// snapshot_local reaches every object through a descriptor of its directory.
int OpenAt(int directory, const char* path, int flags, mode_t mode) {
  if (IsBelow(directory, TheMachine().sink) && TheMachine().control->sink.Hit() != 0) return Fail(EIO);
  return static_cast<int>(::syscall(SYS_openat, directory, path, flags, mode));
}

int MakeDirectory(const char* path, mode_t mode) {
  if (IsOnDisk(path) && ::access(path, F_OK) != 0 && TheMachine().control->full_disk.Hit() != 0) return Fail(ENOSPC);
  return static_cast<int>(::syscall(SYS_mkdirat, AT_FDCWD, path, mode));
}

ssize_t Write(int fd, const void* bytes, size_t size) {
  const auto call = [&] { return ::syscall(SYS_write, fd, bytes, size); };
  if (!IsBelow(fd, TheMachine().data)) return call();
  const off_t position = ::lseek(fd, 0, SEEK_CUR);
  return ChangeFile(fd, Change::kOverwrite, position, position + static_cast<off_t>(size), call);
}

ssize_t WriteAt(int fd, const iovec* parts, int count, off_t position) {
  const auto call = [&] { return ::syscall(SYS_pwritev, fd, parts, count, position, 0); };
  if (!IsBelow(fd, TheMachine().data)) return call();
  off_t end = position;
  for (const iovec& part : std::span(parts, count)) end += static_cast<off_t>(part.iov_len);
  return ChangeFile(fd, Change::kOverwrite, position, end, call);
}

int Allocate(int fd, int mode, off_t position, off_t size) {
  const auto call = [&] { return ::syscall(SYS_fallocate, fd, mode, position, size); };
  if (!IsBelow(fd, TheMachine().data)) return static_cast<int>(call());
  return static_cast<int>(ChangeFile(fd, Change::kAllocate, position, position + size, call));
}

int SyncAll(int fd) { return Sync(fd); }

int SyncData(int fd) { return Sync(fd); }

int FileSystemStatus(const char* path, struct statvfs* status) {
  static const auto real = reinterpret_cast<decltype(&FileSystemStatus)>(::dlsym(RTLD_NEXT, "statvfs"));
  const int result = real(path, status);
  if (result == 0 && IsOnDisk(path) && TheMachine().control->full_disk.setting != 0)
    status->f_bavail = status->f_bfree = 0;
  return result;
}

// Only the wall clock jumps. To the broker, a jump of the monotonic clock is a pause.
int ReadClock(clockid_t clock, timespec* time) {
  static const auto real = reinterpret_cast<decltype(&ReadClock)>(::dlsym(RTLD_NEXT, "clock_gettime"));
  const int result = real(clock, time);
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += TheMachine().control->clock.Hit();
  return result;
}

}  // namespace chronik::histories
